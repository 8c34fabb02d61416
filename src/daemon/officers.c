#include "officers.h"

#include <string.h>

#include "embed.h"

EMBED(officers_html, "officers.html");
EMBED(officers_css, "officers.css");
EMBED(calls_js, "calls.js");
EMBED(claim_js, "claim.js");
EMBED(corrections_js, "corrections.js");
EMBED(desk_js, "desk.js");
EMBED(dialog_js, "dialog.js");
EMBED(filters_js, "filters.js");
EMBED(findings_js, "findings.js");
EMBED(keys_js, "keys.js");
EMBED(language_js, "language.js");
EMBED(lists_js, "lists.js");
EMBED(messages_js, "messages.js");
EMBED(officers_js, "officers.js");
EMBED(person_js, "person.js");
EMBED(pictures_js, "pictures.js");
EMBED(reasons_js, "reasons.gen.js");
EMBED(rows_js, "rows.js");
EMBED(sign_in_js, "sign_in.js");
EMBED(texts_js, "texts.js");
EMBED(view_js, "view.js");
EMBED(words_js, "words.js");
EMBED(officers_icon, "icon.svg");

static const struct {
	const char *path, *type;
	const uint8_t *begin, *end;
} files[] = {
	{"/", HTML, officers_html_begin, officers_html_end},
	{"/officers.css", STYLE, officers_css_begin, officers_css_end},
	{"/calls.js", SCRIPT, calls_js_begin, calls_js_end},
	{"/claim.js", SCRIPT, claim_js_begin, claim_js_end},
	{"/corrections.js", SCRIPT, corrections_js_begin, corrections_js_end},
	{"/desk.js", SCRIPT, desk_js_begin, desk_js_end},
	{"/dialog.js", SCRIPT, dialog_js_begin, dialog_js_end},
	{"/filters.js", SCRIPT, filters_js_begin, filters_js_end},
	{"/findings.js", SCRIPT, findings_js_begin, findings_js_end},
	{"/keys.js", SCRIPT, keys_js_begin, keys_js_end},
	{"/language.js", SCRIPT, language_js_begin, language_js_end},
	{"/lists.js", SCRIPT, lists_js_begin, lists_js_end},
	{"/messages.js", SCRIPT, messages_js_begin, messages_js_end},
	{"/officers.js", SCRIPT, officers_js_begin, officers_js_end},
	{"/person.js", SCRIPT, person_js_begin, person_js_end},
	{"/pictures.js", SCRIPT, pictures_js_begin, pictures_js_end},
	{"/reasons.gen.js", SCRIPT, reasons_js_begin, reasons_js_end},
	{"/rows.js", SCRIPT, rows_js_begin, rows_js_end},
	{"/sign_in.js", SCRIPT, sign_in_js_begin, sign_in_js_end},
	{"/texts.js", SCRIPT, texts_js_begin, texts_js_end},
	{"/view.js", SCRIPT, view_js_begin, view_js_end},
	{"/words.js", SCRIPT, words_js_begin, words_js_end},
	{"/icon.svg", SVG, officers_icon_begin, officers_icon_end},
};
#define EMBEDDED (sizeof(files) / sizeof(files[0]))
_Static_assert(EMBEDDED + 2 == OFFICERS_FILES, "the header says how many");

void officers_init(struct officers *page, const char *casework, const char *registrar)
{
	for (size_t i = 0; i < EMBEDDED; i++)
		page->files[i] = (struct net_file){
			.path = files[i].path,
			.type = files[i].type,
			.content = {files[i].begin, (size_t)(files[i].end - files[i].begin)},
		};
	page->files[EMBEDDED] = (struct net_file){"/purpose", TEXT, bytes_of_text(casework)};
	page->files[EMBEDDED + 1] =
		(struct net_file){"/registrar-purpose", TEXT, bytes_of_text(registrar)};
	page->web = (struct net_web){page->files, OFFICERS_FILES};
}

bool officers_may_call(const char *path)
{
	/* A path that ends with a slash stands for all RPCs of its service. */
	static const char *const needed[] = {
		"/biomatch.v1.CaseService/",
		"/biomatch.v1.OfficerService/",
		"/biomatch.v1.EnrolmentService/GetSubject",
		"/biomatch.v1.EnrolmentService/GetImage",
		"/biomatch.v1.EnrolmentService/MergeSubjects",
		"/biomatch.v1.EnrolmentService/MoveEncounter",
		"/biomatch.v1.EnrolmentService/DeleteEncounter",
		"/biomatch.v1.EnrolmentService/DeleteSubject",
		"/biomatch.v1.AdminService/ApproveSubjectExport",
		"/biomatch.v1.AdminService/ExportSubject",
		"/biomatch.v1.AdminService/ListLegalHolds",
		"/biomatch.v1.AdminService/PlaceLegalHold",
		"/biomatch.v1.AdminService/ReleaseLegalHold",
	};

	for (size_t i = 0; i < sizeof(needed) / sizeof(needed[0]); i++) {
		const size_t len = strlen(needed[i]);

		if (!strncmp(path, needed[i], len) && (!path[len] || path[len - 1] == '/'))
			return true;
	}
	return false;
}
