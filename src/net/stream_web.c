/*
 * What browsers need beside calls: the files of a page, and that no other page makes calls.
 *
 * A browser shows its client certificate whatever page has it ask. So a call must carry what only a
 * script of this server's page can send: "sec-fetch-site: same-origin", which the browser itself
 * writes, and the header connect-protocol-version or x-grpc-web, for which it would first ask the
 * server, in vain, on behalf of any other page.
 */
#include <stdio.h>

#include "stream_call.h"

#define WEB_POLICY                                                                                 \
	"default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' blob:; "          \
	"connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; "        \
	"require-trusted-types-for 'script'"

void stream_take_web_header(struct net_call *call, struct bytes name, struct bytes value)
{
	if (stream_header_is(name, "sec-fetch-site"))
		call->from_page = stream_header_is(value, "same-origin");
	else if (stream_header_is(name, "x-grpc-web") ||
		 stream_header_is(name, "connect-protocol-version"))
		call->says_web = stream_header_is(value, "1");
}

static const struct net_file *web_find_file(const struct net_call *call)
{
	const struct net_web *web = call->core->options.web;

	for (size_t i = 0; i < web->n_files; i++) {
		if (!strcmp(web->files[i].path, call->path))
			return &web->files[i];
	}
	return NULL;
}

void stream_send_file(struct net_call *call)
{
	const struct net_file *file = web_find_file(call);
	char len[STREAM_NUMBER_MAX];

	if (!file) {
		stream_refuse_http(call, "404");
		return;
	}
	snprintf(len, sizeof(len), "%zu", file->content.len);
	const nghttp2_nv nva[] = {
		stream_header(":status", "200"),
		stream_header("content-type", file->type),
		stream_header("content-length", len),
		stream_header("cache-control", "no-store"),
		stream_header("content-security-policy", WEB_POLICY),
		stream_header("cross-origin-opener-policy", "same-origin"),
		stream_header("cross-origin-resource-policy", "same-origin"),
		stream_header("referrer-policy", "no-referrer"),
		stream_header("x-content-type-options", "nosniff"),
	};
	call->body = file->content;
	call->answered = true;
	stream_submit_body(call, nva, sizeof(nva) / sizeof(nva[0]));
}
