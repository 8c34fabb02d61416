/*
 * For OpenSSL's readers of PEM and its SSL_CTX: what is encrypted is refused. Without a
 * callback the library asks for the pass phrase at the terminal or on standard input, and
 * the thread waits for an answer that never comes. Every call names this one. ctx is NULL, or
 * a bool that becomes true where the file is encrypted.
 *
 * Thread: any.
 */
#ifndef BASE_PEM_H
#define BASE_PEM_H

#include <stdbool.h>

static inline int pem_no_pass_phrase(char *to, int size, int writing, void *ctx)
{
	(void)to;
	(void)size;
	(void)writing;
	if (ctx)
		*(bool *)ctx = true;
	return -1;
}

#endif
