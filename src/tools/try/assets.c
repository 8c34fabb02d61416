/* The files of the trial's page, and those of the daemon's page for officers. */
#include <string.h>

#include "base/embed.h"
#include "base/officers_page.h"
#include "web.h"

/* clang-format off */
#define OWN_SCRIPTS(X) \
	X(album) X(camera) X(compare) X(drawings) X(files) X(gate) X(lane) \
	X(people) X(photo) X(rate) X(referral) X(search) X(service) X(slot) \
	X(try) X(view) X(wire) X(words)
/* clang-format on */

#define EMBED_OWN(name)  EMBED(assets_own_##name, "src/tools/try/page/" #name ".js");
#define EMBED_DESK(name) EMBED(assets_desk_##name, "src/daemon/officers/" #name ".js");
#define SERVE_OWN(name)  {"/" #name ".js", MEDIA_SCRIPT, assets_own_##name},
#define SERVE_DESK(name) {TRY_DESK "/" #name ".js", MEDIA_SCRIPT, assets_desk_##name},

OWN_SCRIPTS(EMBED_OWN)
OFFICERS_MODULES(EMBED_DESK)
EMBED(assets_try_html, "src/tools/try/page/try.html");
EMBED_STYLE(assets_try_css, "src/tools/try/page/try.css");
EMBED(assets_icon_svg, "src/daemon/page/icon.svg");
EMBED(assets_officers_html, "src/daemon/officers/officers.html");
EMBED_STYLE(assets_officers_css, "src/daemon/officers/officers.css");
EMBED(assets_reasons_js, "src/daemon/officers/reasons.gen.js");
/* Both pages get these two files as one script. */
EMBED_BOTH(assets_calls_js, "src/daemon/officers/calls.js", "src/tools/try/page/relay.js");

static const struct asset assets[] = {{"/", MEDIA_HTML, assets_try_html},
				      {"/try.css", MEDIA_STYLE, assets_try_css},
				      {"/icon.svg", MEDIA_SVG, assets_icon_svg},
				      {"/calls.js", MEDIA_SCRIPT, assets_calls_js},
				      {TRY_DESK "/", MEDIA_HTML, assets_officers_html},
				      {TRY_DESK "/officers.css", MEDIA_STYLE, assets_officers_css},
				      {TRY_DESK "/icon.svg", MEDIA_SVG, assets_icon_svg},
				      {TRY_DESK "/calls.js", MEDIA_SCRIPT, assets_calls_js},
				      {TRY_DESK "/reasons.gen.js", MEDIA_SCRIPT, assets_reasons_js},
				      {TRY_DESK "/registrar-purpose", MEDIA_TEXT, "registrar"},
				      {TRY_DESK "/register-url", MEDIA_TEXT, ""},
				      OWN_SCRIPTS(SERVE_OWN) OFFICERS_MODULES(SERVE_DESK)};

const struct asset *assets_find(const char *path)
{
	for (size_t i = 0; i < TRY_COUNT(assets); i++) {
		if (!strcmp(assets[i].path, path))
			return &assets[i];
	}
	return NULL;
}
