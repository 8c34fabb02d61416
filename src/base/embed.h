/*
 * Text files that are compiled in as strings. A path begins at the root of the repository. The
 * compiler does not report such a file, so the Makefile lists it as a prerequisite of the object.
 */
#ifndef BASE_EMBED_H
#define BASE_EMBED_H

#define EMBED(name, path)                                                                          \
	__asm__(".section .rodata\n" #name ":\n.incbin \"" path "\"\n.byte 0\n.previous\n");       \
	extern const char(name)[] __attribute__((visibility("hidden")))
#define EMBED_BOTH(name, first, second) EMBED(name, first "\"\n.incbin \"" second)
/* A page's style sheet is the style of all pages, followed by its own layout. */
#define EMBED_STYLE(name, layout) EMBED_BOTH(name, "src/base/style.css", layout)

#define MEDIA_HTML   "text/html; charset=utf-8"
#define MEDIA_STYLE  "text/css; charset=utf-8"
#define MEDIA_SCRIPT "text/javascript; charset=utf-8"
#define MEDIA_TEXT   "text/plain; charset=utf-8"
#define MEDIA_SVG    "image/svg+xml"

#endif
