/* Files with certificates and lists in a directory of the test's own, and trust in them. */
#ifndef TESTS_SUPPORT_TRUST_H
#define TESTS_SUPPORT_TRUST_H

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "passport/passive.h"
#include "sod.h"
#include "tempdir.h"

#define TRUST_DAY 86400L

struct trust_dir {
	char path[64];
};

static inline void trust_dir_make(struct trust_dir *dir)
{
	/* In memory, where there is such a place: an import waits for the whole disk. */
	snprintf(dir->path, sizeof(dir->path), "%s/biomatch-trust-XXXXXX",
		 access("/dev/shm", W_OK) ? "/tmp" : "/dev/shm");
	assert_non_null(mkdtemp(dir->path));
}

static inline void trust_dir_remove(const struct trust_dir *dir)
{
	assert_int_equal(tempdir_remove(dir->path), 0);
}

static inline void trust_write(const struct trust_dir *dir, const char *name, const void *data,
			       size_t len)
{
	char path[256];
	FILE *file;

	snprintf(path, sizeof(path), "%s/%s", dir->path, name);
	file = fopen(path, "we");
	assert_non_null(file);
	assert_int_equal(fwrite(data, 1, len, file), len);
	assert_int_equal(fclose(file), 0);
}

static inline void trust_write_certificate(const struct trust_dir *dir, const char *name,
					   X509 *certificate)
{
	unsigned char *der = NULL;
	int len = i2d_X509(certificate, &der);

	assert_true(len > 0);
	trust_write(dir, name, der, (size_t)len);
	OPENSSL_free(der);
}

static inline void trust_write_list(const struct trust_dir *dir, const char *name, X509_CRL *list)
{
	unsigned char *der = NULL;
	int len = i2d_X509_CRL(list, &der);

	assert_true(len > 0);
	trust_write(dir, name, der, (size_t)len);
	OPENSSL_free(der);
	X509_CRL_free(list);
}

#endif
