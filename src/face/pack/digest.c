#include <errno.h>
#include <openssl/evp.h>
#include <stdio.h>
#include <string.h>

#include "base/bytes.h"
#include "loading.h"

#define READ_LEN 65536

static int fail_file(struct pack_open *open, const char *path, const char *why)
{
	snprintf(open->message, PACK_MESSAGE_LEN, "%.360s: %s", path, why);
	return BM_EPACK;
}

int pack_hash_file(const char *path, uint8_t out[PACK_SHA256_LEN])
{
	EVP_MD_CTX *hash = EVP_MD_CTX_new();
	FILE *f = fopen(path, "rbe");
	int saved = errno, error = BM_ENOMEM;
	uint8_t block[READ_LEN];
	size_t n;

	if (!f) {
		error = BM_EIO;
		goto out;
	}
	if (!hash || !EVP_DigestInit_ex(hash, EVP_sha256(), NULL))
		goto out;
	while ((n = fread(block, 1, sizeof(block), f)) > 0) {
		if (!EVP_DigestUpdate(hash, block, n))
			goto out;
	}
	saved = errno;
	if (ferror(f))
		error = BM_EIO;
	else if (EVP_DigestFinal_ex(hash, out, NULL))
		error = 0;
out:
	if (f)
		fclose(f);
	EVP_MD_CTX_free(hash);
	errno = saved;
	return error;
}

static int verify_file(struct pack_open *open, const struct pack_model *model)
{
	uint8_t found[PACK_SHA256_LEN] = {0};
	char text[2 * PACK_SHA256_LEN + 1], why[128];
	int error = pack_hash_file(model->file, found);

	if (error == BM_EIO)
		return fail_file(open, model->file, strerror(errno));
	if (error || !memcmp(found, model->sha256, sizeof(found)))
		return error;
	bytes_to_hex(found, sizeof(found), text);
	snprintf(why, sizeof(why), "the file's sha256 is %s, not the manifest's", text);
	return fail_file(open, model->file, why);
}

/* A network and how it is fed: both change the template. */
static int hash_model(EVP_MD_CTX *hash, const struct pack_model *model)
{
	char feed[128];
	int len = snprintf(feed, sizeof(feed), "%ux%u %d %.9g %.9g\n", model->width, model->height,
			   (int)model->colour, (double)model->mean, (double)model->scale);

	return EVP_DigestUpdate(hash, model->sha256, sizeof(model->sha256)) &&
			       EVP_DigestUpdate(hash, feed, (size_t)len)
		       ? 0
		       : BM_ENOMEM;
}

/* A pack that states no points keeps the digests that earlier releases gave it. */
static int digest_points(EVP_MD_CTX *hash, const struct pack_points *points)
{
	for (size_t i = 0; points->are_stated && i < PACK_POINTS; i++) {
		char point[64];
		const int len = snprintf(point, sizeof(point), "%.9g %.9g\n", (double)points->x[i],
					 (double)points->y[i]);

		if (!EVP_DigestUpdate(hash, point, (size_t)len))
			return BM_ENOMEM;
	}
	return 0;
}

int pack_digest_recogniser(struct pack *pack)
{
	EVP_MD_CTX *hash = EVP_MD_CTX_new();
	const bool done = hash && EVP_DigestInit_ex(hash, EVP_sha256(), NULL) &&
			  !hash_model(hash, &pack->embedding) &&
			  !digest_points(hash, &pack->points) &&
			  EVP_DigestFinal_ex(hash, pack->embedding_digest, NULL);

	EVP_MD_CTX_free(hash);
	return done ? 0 : BM_ENOMEM;
}

/* The detector counts, because the networks see its box. */
static int digest_liveness(struct pack *pack, EVP_MD_CTX *hash)
{
	uint8_t sum[PACK_SHA256_LEN];
	bool done =
		EVP_DigestInit_ex(hash, EVP_sha256(), NULL) && !hash_model(hash, &pack->detector);

	for (size_t i = 0; done && i < pack->n_liveness; i++) {
		const struct pack_liveness *network = &pack->liveness[i];
		char view[64];
		const int len =
			snprintf(view, sizeof(view), "%.9g %u %d %d\n", (double)network->margin,
				 network->live, (int)pack->liveness_cut, (int)pack->liveness_light);

		done = !hash_model(hash, &network->model) &&
		       EVP_DigestUpdate(hash, view, (size_t)len);
	}
	if (!done || !EVP_DigestFinal_ex(hash, sum, NULL))
		return BM_ENOMEM;
	bytes_to_hex(sum, PACK_LIVENESS_ID_LEN / 2, pack->liveness_id);
	return 0;
}

int pack_check_models(struct pack_open *open, bool verify)
{
	struct pack *pack = &open->pack;
	const struct pack_model *models[] = {&pack->detector, &pack->landmarks, &pack->embedding};
	EVP_MD_CTX *hash = EVP_MD_CTX_new();
	int error = hash && EVP_DigestInit_ex(hash, EVP_sha256(), NULL) ? 0 : BM_ENOMEM;

	for (size_t i = 0; !error && i < sizeof(models) / sizeof(models[0]); i++) {
		if (!models[i]->file)
			continue;
		error = hash_model(hash, models[i]);
		if (!error && verify)
			error = verify_file(open, models[i]);
	}
	/* No template depends on them: they may be exchanged under a store. */
	for (size_t i = 0; !error && verify && i < pack->n_liveness; i++)
		error = verify_file(open, &pack->liveness[i].model);
	if (!error)
		error = digest_points(hash, &pack->points);
	if (!error && !EVP_DigestFinal_ex(hash, pack->digest, NULL))
		error = BM_ENOMEM;
	if (!error)
		error = digest_liveness(pack, hash);
	EVP_MD_CTX_free(hash);
	return error;
}
