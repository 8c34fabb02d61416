#include "page.h"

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
EMBED(runbook_md, "docs/runbook.md");
EMBED(icon_svg, "src/daemon/page/icon.svg");
/* The build names uPlot's directory to the assembler. */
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
	{"/runbook.md", MEDIA_TEXT, runbook_md},
	{"/icon.svg", MEDIA_SVG, icon_svg},
	{"/uplot.js", MEDIA_SCRIPT, uplot_js},
	{"/uplot.css", MEDIA_STYLE, uplot_css},
	{"/uplot.txt", MEDIA_TEXT, uplot_license},
};
_Static_assert(sizeof(files) / sizeof(files[0]) == PAGE_FILES, "the header says how many");

void page_list(struct console_page out[PAGE_FILES])
{
	for (size_t i = 0; i < PAGE_FILES; i++)
		out[i] = (struct console_page){
			.path = files[i].path,
			.type = files[i].type,
			.content = bytes_of_text(files[i].text),
		};
}
