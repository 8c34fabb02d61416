/*
 * OpenSSL's memory and algorithms. Some of its answers are the same whether something is wrong or
 * memory was out (an algorithm that is not known, a signature that does not hold), and what it
 * notes as errors does not always tell. Who must not confuse the two asks here.
 *
 * Thread: any.
 */
#ifndef BASE_CRYPTO_H
#define BASE_CRYPTO_H

#include <openssl/evp.h>
#include <stdbool.h>

/*
 * Before OpenSSL is used for anything; without it crypto_ran_out is never true. From then on the
 * library asks nobody for a pass phrase.
 */
void crypto_init(void);
/* Whether an allocation of OpenSSL's failed on this thread since this was asked last. */
bool crypto_ran_out(void);
/*
 * Returns whether one has ever failed, on any thread. While OpenSSL sets itself up, it ignores such
 * failures, and may then lack an algorithm for good. So a service asks at the end of its start.
 */
bool crypto_ever_ran_out(void);

/*
 * For work on each record. OpenSSL looks up its own EVP_sha256() and EVP_aes_256_gcm() at every
 * use, under a lock, which takes longer than a short record does. These are looked up once.
 */
const EVP_MD *crypto_sha256(void);
const EVP_CIPHER *crypto_aes_256_gcm(void);

#endif
