/* The page's files. The icon and the reader of messages are those of the daemon's pages. */
#include <string.h>

#include "web.h"

#define HTML   "text/html; charset=utf-8"
#define STYLE  "text/css; charset=utf-8"
#define SCRIPT "text/javascript; charset=utf-8"
#define SVG    "image/svg+xml"

TRY_EMBED(assets_try_html, "page/try.html");
TRY_EMBED(assets_try_css, "page/try.css");
TRY_EMBED(assets_icon_svg, "page/icon.svg");
TRY_EMBED(assets_calls_js, "officers/calls.js");
TRY_EMBED(assets_album_js, "page/album.js");
TRY_EMBED(assets_camera_js, "page/camera.js");
TRY_EMBED(assets_compare_js, "page/compare.js");
TRY_EMBED(assets_files_js, "page/files.js");
TRY_EMBED(assets_gate_js, "page/gate.js");
TRY_EMBED(assets_lane_js, "page/lane.js");
TRY_EMBED(assets_people_js, "page/people.js");
TRY_EMBED(assets_photo_js, "page/photo.js");
TRY_EMBED(assets_rate_js, "page/rate.js");
TRY_EMBED(assets_search_js, "page/search.js");
TRY_EMBED(assets_service_js, "page/service.js");
TRY_EMBED(assets_slot_js, "page/slot.js");
TRY_EMBED(assets_try_js, "page/try.js");
TRY_EMBED(assets_view_js, "page/view.js");
TRY_EMBED(assets_words_js, "page/words.js");

static const struct asset assets[] = {
	{"/", HTML, assets_try_html},
	{"/try.css", STYLE, assets_try_css},
	{"/icon.svg", SVG, assets_icon_svg},
	{"/calls.js", SCRIPT, assets_calls_js},
	{"/album.js", SCRIPT, assets_album_js},
	{"/camera.js", SCRIPT, assets_camera_js},
	{"/compare.js", SCRIPT, assets_compare_js},
	{"/files.js", SCRIPT, assets_files_js},
	{"/gate.js", SCRIPT, assets_gate_js},
	{"/lane.js", SCRIPT, assets_lane_js},
	{"/people.js", SCRIPT, assets_people_js},
	{"/photo.js", SCRIPT, assets_photo_js},
	{"/rate.js", SCRIPT, assets_rate_js},
	{"/search.js", SCRIPT, assets_search_js},
	{"/service.js", SCRIPT, assets_service_js},
	{"/slot.js", SCRIPT, assets_slot_js},
	{"/try.js", SCRIPT, assets_try_js},
	{"/view.js", SCRIPT, assets_view_js},
	{"/words.js", SCRIPT, assets_words_js},
};

const struct asset *assets_find(const char *path)
{
	for (size_t i = 0; i < TRY_COUNT(assets); i++) {
		if (!strcmp(assets[i].path, path))
			return &assets[i];
	}
	return NULL;
}
