#include "officers.h"

#include "embed.h"

EMBED(officers_html, "officers.html");
EMBED(officers_css, "officers.css");
EMBED(officers_js, "officers.js");
EMBED(calls_js, "calls.js");
EMBED(texts_js, "texts.js");
EMBED(pictures_js, "pictures.js");
EMBED(officers_icon, "icon.svg");

static const struct {
	const char *path, *type;
	const uint8_t *begin, *end;
} files[] = {
	{"/", HTML, officers_html_begin, officers_html_end},
	{"/officers.css", STYLE, officers_css_begin, officers_css_end},
	{"/officers.js", SCRIPT, officers_js_begin, officers_js_end},
	{"/calls.js", SCRIPT, calls_js_begin, calls_js_end},
	{"/texts.js", SCRIPT, texts_js_begin, texts_js_end},
	{"/pictures.js", SCRIPT, pictures_js_begin, pictures_js_end},
	{"/icon.svg", SVG, officers_icon_begin, officers_icon_end},
};
#define EMBEDDED (sizeof(files) / sizeof(files[0]))
_Static_assert(EMBEDDED + 1 == OFFICERS_FILES, "the header says how many");

void officers_init(struct officers *page, const char *purpose)
{
	for (size_t i = 0; i < EMBEDDED; i++)
		page->files[i] = (struct net_file){
			.path = files[i].path,
			.type = files[i].type,
			.content = {files[i].begin, (size_t)(files[i].end - files[i].begin)},
		};
	page->files[EMBEDDED] = (struct net_file){"/purpose", TEXT, bytes_of_text(purpose)};
	page->web = (struct net_web){page->files, OFFICERS_FILES};
}
