/* The files of the trial's page, and those of the daemon's page for officers. */
#include <string.h>

#include "web.h"

#define HTML   "text/html; charset=utf-8"
#define STYLE  "text/css; charset=utf-8"
#define SCRIPT "text/javascript; charset=utf-8"
#define SVG    "image/svg+xml"
#define TEXT   "text/plain; charset=utf-8"

/* clang-format off */
#define OWN_SCRIPTS(X) \
	X(album) X(camera) X(compare) X(drawings) X(files) X(gate) X(lane) \
	X(people) X(photo) X(rate) X(referral) X(search) X(service) X(slot) \
	X(try) X(view) X(words)
#define DESK_SCRIPTS(X) \
	X(claim) X(corrections) X(desk) X(dialog) X(filters) X(findings) X(keys) \
	X(language) X(lists) X(messages) X(officers) X(person) X(pictures) X(rows) \
	X(sign_in) X(texts) X(view) X(words)
/* clang-format on */

#define EMBED_OWN(name)  TRY_EMBED(assets_own_##name, "page/" #name ".js");
#define EMBED_DESK(name) TRY_EMBED(assets_desk_##name, "officers/" #name ".js");
#define SERVE_OWN(name)  {"/" #name ".js", SCRIPT, assets_own_##name},
#define SERVE_DESK(name) {TRY_DESK "/" #name ".js", SCRIPT, assets_desk_##name},

OWN_SCRIPTS(EMBED_OWN)
DESK_SCRIPTS(EMBED_DESK)
TRY_EMBED(assets_try_html, "page/try.html");
TRY_EMBED(assets_try_css, "page/try.css");
TRY_EMBED(assets_icon_svg, "page/icon.svg");
TRY_EMBED(assets_officers_html, "officers/officers.html");
TRY_EMBED(assets_officers_css, "officers/officers.css");
TRY_EMBED(assets_reasons_js, "officers/reasons.gen.js");
/* Both pages get these two files as one script. */
TRY_EMBED(assets_calls_js, "officers/calls.js\"\n.incbin \"page/relay.js");

static const struct asset assets[] = {{"/", HTML, assets_try_html},
				      {"/try.css", STYLE, assets_try_css},
				      {"/icon.svg", SVG, assets_icon_svg},
				      {"/calls.js", SCRIPT, assets_calls_js},
				      {TRY_DESK "/", HTML, assets_officers_html},
				      {TRY_DESK "/officers.css", STYLE, assets_officers_css},
				      {TRY_DESK "/icon.svg", SVG, assets_icon_svg},
				      {TRY_DESK "/calls.js", SCRIPT, assets_calls_js},
				      {TRY_DESK "/reasons.gen.js", SCRIPT, assets_reasons_js},
				      {TRY_DESK "/purpose", TEXT, "casework"},
				      {TRY_DESK "/registrar-purpose", TEXT, "registrar"},
				      OWN_SCRIPTS(SERVE_OWN) DESK_SCRIPTS(SERVE_DESK)};

const struct asset *assets_find(const char *path)
{
	for (size_t i = 0; i < TRY_COUNT(assets); i++) {
		if (!strcmp(assets[i].path, path))
			return &assets[i];
	}
	return NULL;
}
