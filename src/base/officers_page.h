/*
 * The modules of the officers' page in src/daemon/officers, which the daemon and `biomatch try`
 * both compile in. calls.js is not listed, because each of them serves its own version.
 *
 * Thread: any.  Errors: none.  Owns: nothing.
 */
#ifndef BASE_OFFICERS_PAGE_H
#define BASE_OFFICERS_PAGE_H

/* clang-format off */
#define OFFICERS_MODULES(X) \
	X(captures) X(claim) X(connection) X(corrections) X(desk) X(dialog) X(enrol) X(events) \
	X(filters) X(findings) X(interruption) X(keys) X(language) X(links) X(lists) \
	X(messages) X(officers) X(outlook) X(people) X(person) X(photograph) X(pictures) \
	X(recorded) X(rows) X(sentences) X(sign_in) X(texts) X(tone) X(view) X(words) X(write)
/* clang-format on */

#endif
