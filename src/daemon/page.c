#include "page.h"

#include <assert.h>
#include <string.h>

#include "base/embed.h"

EMBED(index_html, "src/daemon/page/index.html");
EMBED_STYLE(page_css, "src/daemon/page/page.css");
EMBED(page_duty_js, "src/daemon/page/duty.js");
EMBED(page_language_js, "src/daemon/page/language.js");
EMBED(page_texts_js, "src/daemon/page/texts.js");
EMBED(page_js, "src/daemon/page/page.js");
EMBED(samples_js, "src/daemon/page/samples.js");
EMBED(runbook_html, "src/daemon/page/runbook.html");
EMBED(runbook_js, "src/daemon/page/runbook.js");
EMBED(icon_svg, "src/daemon/page/icon.svg");
/* The build names the directories of these to the assembler. */
EMBED(page_manual, "manual.bin"); /* strings: a path and its text, and so on */
EMBED(uplot_js, "uPlot.iife.min.js");
EMBED(uplot_css, "uPlot.min.css");
EMBED(uplot_license, "uPlot.LICENSE");

static const struct {
	const char *path, *type, *text;
} files[] = {
	{"/", MEDIA_HTML, index_html},
	{"/page.css", MEDIA_STYLE, page_css},
	{"/duty.js", MEDIA_SCRIPT, page_duty_js},
	{"/language.js", MEDIA_SCRIPT, page_language_js},
	{"/texts.js", MEDIA_SCRIPT, page_texts_js},
	{"/page.js", MEDIA_SCRIPT, page_js},
	{"/samples.js", MEDIA_SCRIPT, samples_js},
	{"/runbook", MEDIA_HTML, runbook_html},
	{"/runbook.js", MEDIA_SCRIPT, runbook_js},
	{"/icon.svg", MEDIA_SVG, icon_svg},
	{"/uplot.js", MEDIA_SCRIPT, uplot_js},
	{"/uplot.css", MEDIA_STYLE, uplot_css},
	{"/uplot.txt", MEDIA_TEXT, uplot_license},
};

static void page_add(struct console_page out[PAGE_FILES], size_t *n, const char *path,
		     const char *type, const char *text)
{
	assert(*n < PAGE_FILES);
	out[(*n)++] =
		(struct console_page){.path = path, .type = type, .content = bytes_of_text(text)};
}

size_t page_list(struct console_page out[PAGE_FILES])
{
	size_t n = 0;

	for (size_t i = 0; i < sizeof(files) / sizeof(files[0]); i++)
		page_add(out, &n, files[i].path, files[i].type, files[i].text);
	for (const char *path = page_manual, *text; *path; path = text + strlen(text) + 1) {
		text = path + strlen(path) + 1;
		page_add(out, &n, path, MEDIA_TEXT, text);
	}
	return n;
}
