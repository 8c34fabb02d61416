#include "officers.h"

#include <string.h>

#include "base/embed.h"
#include "base/officers_page.h"
#include "net/wire/typed.h"

#define SCRIPTS(X)         X(calls) OFFICERS_MODULES(X)
#define EMBED_SCRIPT(name) EMBED(name##_js, "src/daemon/officers/" #name ".js");
#define SERVE_SCRIPT(name) {"/" #name ".js", MEDIA_SCRIPT, name##_js},

SCRIPTS(EMBED_SCRIPT)
EMBED(officers_html, "src/daemon/officers/officers.html");
EMBED_STYLE(officers_css, "src/daemon/officers/officers.css");
EMBED(reasons_js, "src/daemon/officers/reasons.gen.js");
EMBED(officers_icon, "src/daemon/page/icon.svg");

static const struct {
	const char *path, *type, *text;
} files[] = {{"/", MEDIA_HTML, officers_html},
	     {"/officers.css", MEDIA_STYLE, officers_css},
	     {"/reasons.gen.js", MEDIA_SCRIPT, reasons_js},
	     {"/icon.svg", MEDIA_SVG, officers_icon},
	     SCRIPTS(SERVE_SCRIPT)};
#define EMBEDDED (sizeof(files) / sizeof(files[0]))
_Static_assert(EMBEDDED + 3 == OFFICERS_FILES, "the header says how many");

/* Bytes of a request without a picture. */
#define OFFICERS_MESSAGE ((size_t)64 << 10)

static struct net_file officers_setting(const char *path, const char *value)
{
	return (struct net_file){path, MEDIA_TEXT, bytes_of_text(value ? value : "")};
}

void officers_init(struct officers *page, const struct conf *conf)
{
	for (size_t i = 0; i < EMBEDDED; i++)
		page->files[i] = (struct net_file){
			.path = files[i].path,
			.type = files[i].type,
			.content = bytes_of_text(files[i].text),
		};
	page->files[EMBEDDED] = officers_setting("/purpose", conf->officers.purpose);
	page->files[EMBEDDED + 1] =
		officers_setting("/registrar-purpose", conf->officers.registrar_purpose);
	page->files[EMBEDDED + 2] = officers_setting("/register-url", conf->officers.register_url);
	page->web = (struct net_web){page->files, OFFICERS_FILES};
}

bool officers_may_call(const char *path, size_t *max_message)
{
	/* A path that ends with a slash stands for all RPCs of its service. */
	static const char *const needed[] = {
		"/" WIRE_SERVICE(CaseService) "/",
		"/" WIRE_SERVICE(OfficerService) "/",
		WIRE_PATH(EnrolmentService, GetSubject),
		WIRE_PATH(EnrolmentService, GetImage),
		WIRE_PATH(EnrolmentService, ListSubjects),
		WIRE_PATH(EnrolmentService, FindErasures),
		WIRE_PATH(EnrolmentService, UpdateEncounterStatus),
		WIRE_PATH(EnrolmentService, MergeSubjects),
		WIRE_PATH(EnrolmentService, MoveEncounter),
		WIRE_PATH(EnrolmentService, DeleteEncounter),
		WIRE_PATH(EnrolmentService, DeleteSubject),
		WIRE_PATH(AdminService, ApproveSubjectExport),
		WIRE_PATH(AdminService, ExportSubject),
		WIRE_PATH(AdminService, ListLegalHolds),
		WIRE_PATH(AdminService, PlaceLegalHold),
		WIRE_PATH(AdminService, ReleaseLegalHold),
	};

	if (!strcmp(path, WIRE_PATH(EnrolmentService, Enrol)) ||
	    !strcmp(path, WIRE_PATH(EnrolmentService, UpdateEncounter)))
		return true;
	if (*max_message > OFFICERS_MESSAGE)
		*max_message = OFFICERS_MESSAGE;
	for (size_t i = 0; i < sizeof(needed) / sizeof(needed[0]); i++) {
		const size_t len = strlen(needed[i]);

		if (!strncmp(path, needed[i], len) && (!path[len] || path[len - 1] == '/'))
			return true;
	}
	return false;
}
