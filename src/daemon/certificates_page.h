/* The page /certificates, from which `biomatch cert renew` learns what is in use. */
#ifndef DAEMON_CERTIFICATES_PAGE_H
#define DAEMON_CERTIFICATES_PAGE_H

#include <stdio.h>

/* Returns the HTTP status. */
int certificates_render(void *ops, FILE *out);

#endif
