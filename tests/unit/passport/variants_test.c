/* Each way in which states depart from OpenSSL's reading, combined with each kind of forgery. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "passport/signed_list.h"
#include "trust.h"

#define COUNT(array) (sizeof(array) / sizeof(*(array)))
#define NAME_CHANGE  "2.23.136.1.1.6.1"
#define UNKNOWN      "1.3.6.1.4.1.32473.1"
#define ZONE                                                                                       \
	"P<D<<MUSTERMANN<<ERIKA<<<<<<<<<<<<<<<<<<<<<<"                                             \
	"L898902C36D<<7408122F1204159ZE184226B<<<<<10"

static const struct bytes dg1 = {(const uint8_t *)"\x61\x5b\x5f\x1f\x58" ZONE, 93};
static const struct bytes dg2 = {(const uint8_t *)"\x75\x0athe holder", 12};
static const struct bytes other_dg2 = {(const uint8_t *)"\x75\x0athe forger", 12};

/* The DigestInfo of an RSA signature. The last two have room for a forger's bytes. */
enum form { STANDARD, WITHOUT_NULL, WITH_PARAMETER, WITH_TAIL };

static const struct variant {
	const char *name;
	enum sod_kind kind;
	int content, attributes, groups, certificate; /* digests; 0 for SHA-256 */
	enum form form, certificate_form;
	bool unlisted, misnamed;
	const char *critical, *link; /* extensions of the signer, and of a link before the root */
} variants[] = {
	{.name = "plain"},
	{"Lithuania", SOD_EC_NAMED, .attributes = NID_sha224},
	{"two digests, RSA", .content = NID_sha512},
	{"two digests, PSS", SOD_PSS, .content = NID_sha512},
	{"Spain", .groups = NID_sha1},
	{"Italy", .certificate = NID_sha1},
	{"Luxembourg", .link = NAME_CHANGE},
	{"an unusable link", .link = UNKNOWN},
	{"United Nations", .form = WITHOUT_NULL},
	{"certificate without NULL", .certificate_form = WITHOUT_NULL},
	{"digest not listed", .unlisted = true},
	{"wrong key identifier", .misnamed = true},
	{"critical usage period", .critical = "2.5.29.16"},
};

enum forgery { GENUINE, GROUP, GROUP_AND_HASH, OWN_KEY, OWN_CERTIFICATE, OTHER_STATE, REVOKED };

static struct sod_authority csca, neighbour;
static EVP_PKEY *rsa, *ec, *forgers_ec;

static const EVP_MD *digest_of(int nid)
{
	return EVP_get_digestbynid(nid ? nid : NID_sha256);
}

static struct sod_authority make(struct sod_wanted wanted)
{
	struct sod_authority out;

	wanted.from_s = -TRUST_DAY;
	wanted.to_s = TRUST_DAY;
	sod_make(&wanted, &out);
	return out;
}

/* Signs the same digest again in another form. */
static void reform(const ASN1_STRING *signature, EVP_PKEY *key, enum form form)
{
	EVP_PKEY_CTX *ctx = form == STANDARD ? NULL : EVP_PKEY_CTX_new(key, NULL);
	uint8_t info[256], *null;
	size_t len = sizeof(info), room = (size_t)signature->length;

	if (form == STANDARD)
		return;
	assert_int_equal(EVP_PKEY_verify_recover_init(ctx), 1);
	assert_int_equal(EVP_PKEY_verify_recover(ctx, info, &len, signature->data, room), 1);
	null = info + 2 + info[3];
	assert_memory_equal(null, "\5\0", 2);
	if (form == WITH_PARAMETER) {
		*null = V_ASN1_OCTET_STRING;
	} else {
		memmove(null, null + 2, (size_t)(info + len - null - 2));
		info[1] -= 2;
		info[3] -= 2;
		len -= form == WITH_TAIL ? 0 : 2;
	}
	assert_int_equal(EVP_PKEY_sign_init(ctx), 1);
	assert_int_equal(EVP_PKEY_sign(ctx, signature->data, &room, info, len), 1);
	EVP_PKEY_CTX_free(ctx);
}

static void add_critical(X509 *to, const char *type)
{
	X509_EXTENSION *extension = X509V3_EXT_conf(NULL, NULL, type, "critical,DER:3000");

	assert_int_equal(X509_add_ext(to, extension, -1), 1);
	X509_EXTENSION_free(extension);
}

static struct sod_authority make_signer(const struct variant *v, enum forgery forgery,
					const char *usage)
{
	struct sod_authority signer =
		make((struct sod_wanted){.name = "signer",
					 .key = v->kind == SOD_EC_NAMED ? ec : rsa,
					 .issuer = forgery == OTHER_STATE ? &neighbour : &csca,
					 .extended_usage = usage});
	EVP_PKEY *key =
		forgery == OTHER_STATE || forgery == OWN_CERTIFICATE ? neighbour.key : csca.key;
	const ASN1_BIT_STRING *signature;

	if (v->critical)
		add_critical(signer.certificate, v->critical);
	assert_true(X509_sign(signer.certificate, key, digest_of(v->certificate)) > 0);
	X509_get0_signature(&signature, NULL, signer.certificate);
	reform(signature, key, v->certificate_form);
	return signer;
}

/* A certificate for the CSCA's key by the neighbour's. */
static X509 *make_link(const char *extension)
{
	struct sod_authority link =
		make((struct sod_wanted){.name = "link",
					 .key = csca.key,
					 .issuer = &neighbour,
					 .subject = X509_get_subject_name(csca.certificate)});

	add_critical(link.certificate, extension);
	assert_true(X509_sign(link.certificate, neighbour.key, EVP_sha256()) > 0);
	EVP_PKEY_free(link.key);
	return link.certificate;
}

static void sign_attributes(CMS_SignerInfo *info, const struct variant *v, EVP_PKEY *key)
{
	STACK_OF(X509_ATTRIBUTE) *attributes = sk_X509_ATTRIBUTE_new_null();
	ASN1_STRING *signature = CMS_SignerInfo_get0_signature(info);
	EVP_MD_CTX *ctx = EVP_MD_CTX_new();
	X509_ALGOR *algorithm;
	EVP_PKEY_CTX *padding;

	for (int i = 0; i < CMS_signed_get_attr_count(info); i++)
		assert_true(sk_X509_ATTRIBUTE_push(attributes, CMS_signed_get_attr(info, i)));
	CMS_SignerInfo_get0_algs(info, NULL, NULL, NULL, &algorithm);
	assert_int_equal(EVP_DigestSignInit(ctx, &padding, digest_of(v->attributes), NULL, key), 1);
	if (v->kind == SOD_PSS)
		assert_int_equal(EVP_PKEY_CTX_set_rsa_padding(padding, RSA_PKCS1_PSS_PADDING), 1);
	assert_true(ASN1_item_sign_ctx(ASN1_ITEM_rptr(PKCS7_ATTR_SIGN), algorithm, NULL, signature,
				       attributes, ctx) > 0);
	reform(signature, key, v->form);
	EVP_MD_CTX_free(ctx);
	sk_X509_ATTRIBUTE_free(attributes);
}

struct file {
	uint8_t data[4096];
	size_t len;
};

/* Replaces the first occurrence. */
static void replace(struct file *file, const void *old, const void *new, size_t len)
{
	void *at = memmem(file->data, file->len, old, len);

	assert_non_null(at);
	memcpy(at, new, len);
}

static void sign(const struct variant *v, enum forgery forgery, struct sod_signing how,
		 struct file *file)
{
	EVP_PKEY *forgers = v->kind == SOD_EC_NAMED ? forgers_ec : neighbour.key;
	ASN1_OCTET_STRING *identifier = NULL;
	CMS_ContentInfo *cms;
	CMS_SignerInfo *info;
	struct bytes der;

	how.md = digest_of(v->content);
	how.by_key = v->misnamed;
	der = sod_sign_content(&how, (struct bytes){file->data, file->len});
	cms = d2i_CMS_ContentInfo(NULL, &(const uint8_t *){der.data}, (long)der.len);
	info = sk_CMS_SignerInfo_value(CMS_get0_SignerInfos(cms), 0);
	sign_attributes(info, v, forgery == OWN_KEY ? forgers : how.signer->key);
	if (v->misnamed && CMS_SignerInfo_get0_signer_id(info, &identifier, NULL, NULL))
		identifier->data[0] ^= 1;
	file->len = (size_t)i2d_CMS_ContentInfo(cms, &(uint8_t *){file->data});
	if (v->unlisted && !v->content)
		replace(file, "\x65\3\4\2\1", "\x65\3\4\2\2", 5); /* SHA-256 becomes SHA-384 */
	CMS_ContentInfo_free(cms);
	OPENSSL_free((void *)(uintptr_t)der.data);
}

static struct passive_trust *open_trust(const struct variant *v, const X509 *revoked)
{
	X509_CRL *list = sod_revoke(&csca, revoked, -TRUST_DAY, TRUST_DAY);
	X509 *link = v->link ? make_link(v->link) : NULL;
	char message[PASSIVE_MESSAGE_LEN];
	const ASN1_BIT_STRING *signature;
	struct passive_trust *trust;
	struct trust_dir dir;

	trust_dir_make(&dir);
	if (link)
		trust_write_certificate(&dir, "link.cer", link);
	trust_write_certificate(&dir, "neighbour.cer", neighbour.certificate);
	trust_write_certificate(&dir, "root.cer", csca.certificate);
	X509_CRL_get0_signature(list, &signature, NULL);
	reform(signature, csca.key, v->certificate_form);
	trust_write_list(&dir, "list.crl", list);
	assert_int_equal(passive_open(&(struct passive_options){.csca = dir.path}, &trust, message),
			 0);
	trust_dir_remove(&dir);
	X509_free(link);
	return trust;
}

static void expect(const struct variant *v, enum forgery forgery, enum passive_finding finding)
{
	struct sod_authority signer = make_signer(v, forgery, NULL);
	struct passive_trust *trust = open_trust(v, forgery == REVOKED ? signer.certificate : NULL);
	struct passive_files files = {
		.dg1 = dg1, .dg2 = forgery == GROUP || forgery == GROUP_AND_HASH ? other_dg2 : dg2};
	struct file object, changed, message, sod;
	struct passive_verdict verdict;

	object.len = sod_security_object(digest_of(v->groups), dg1, dg2, false, object.data);
	changed.len =
		sod_security_object(digest_of(v->groups), dg1, other_dg2, false, changed.data);
	message = object;
	sign(v, forgery, (struct sod_signing){.signer = &signer}, &message);
	if (forgery == GROUP_AND_HASH)
		replace(&message, object.data, changed.data, changed.len);
	files.sod = (struct bytes){sod.data, sod_put(sod.data, 0x77, message.data, message.len)};
	assert_int_equal(passive_check(trust, &files, (int64_t)time(NULL) * 1000, &verdict), 0);
	if (verdict.finding != finding ||
	    verdict.result != (finding ? PASSIVE_NOT_AUTHENTIC : PASSIVE_AUTHENTIC))
		fail_msg("%s, forgery %u: result %u, finding %u", v->name, forgery, verdict.result,
			 verdict.finding);
	passive_close(trust);
	sod_free(&signer);
}

static void test_genuine_chips(void **state)
{
	(void)state;
	for (size_t i = 0; i < COUNT(variants); i++)
		expect(&variants[i], GENUINE, PASSIVE_NOTHING);
}

static void test_forged_chips(void **state)
{
	(void)state;
	for (size_t i = 0; i < COUNT(variants); i++) {
		expect(&variants[i], GROUP, PASSIVE_DIGEST);
		expect(&variants[i], GROUP_AND_HASH, PASSIVE_SIGNATURE);
		expect(&variants[i], OWN_KEY, PASSIVE_SIGNATURE);
		expect(&variants[i], OWN_CERTIFICATE, PASSIVE_SIGNER_UNKNOWN);
		expect(&variants[i], OTHER_STATE, PASSIVE_ISSUING_STATE);
		expect(&variants[i], REVOKED, PASSIVE_SIGNER_REVOKED);
	}
}

static void test_weak_digests(void **state)
{
	(void)state;
	for (size_t i = 0; i < COUNT(variants); i++) {
		struct variant weak[] = {variants[i], variants[i], variants[i], variants[i]};

		weak[0].content = weak[1].attributes = NID_sha1;
		weak[2].groups = weak[3].certificate = NID_md5;
		for (size_t w = 0; w < COUNT(weak); w++)
			expect(&weak[w], GENUINE, PASSIVE_ALGORITHM);
	}
}

static void test_nothing_else_is_accepted(void **state)
{
	(void)state;
	for (enum form form = WITH_PARAMETER; form <= WITH_TAIL; form++) {
		expect(&(struct variant){"signature", .form = form}, GENUINE, PASSIVE_SIGNATURE);
		expect(&(struct variant){"certificate", .certificate_form = form}, GENUINE,
		       PASSIVE_SIGNER_UNKNOWN);
	}
	expect(&(struct variant){"extension", .critical = UNKNOWN}, GENUINE,
	       PASSIVE_SIGNER_UNKNOWN);
}

/* An empty master list. A usable link is the only anchor. */
static enum signed_list_fault read_list(const struct variant *v, enum forgery forgery)
{
	struct sod_authority signer = make_signer(v, forgery, "2.23.136.1.1.3");
	struct file list = {"\x30\5\2\1\0\x31\0", 7};
	STACK_OF(X509) *anchors = sk_X509_new_null();
	enum signed_list_fault fault;
	bool defects;
	int error;

	if (v->link)
		assert_true(sk_X509_push(anchors, make_link(v->link)));
	if (!v->link || !strcmp(v->link, UNKNOWN))
		assert_true(sk_X509_push(anchors, X509_dup(csca.certificate)));
	sign(v, forgery, (struct sod_signing){.signer = &signer, .type = "2.23.136.1.1.2"}, &list);
	if (forgery == GROUP)
		replace(&list, "\x30\5\2\1\0", "\x30\5\2\1\1", 5);
	fault = signed_list_read((struct bytes){list.data, list.len}, anchors,
				 &(struct source_sink){0}, &defects, &error);
	sk_X509_pop_free(anchors, X509_free);
	sod_free(&signer);
	return fault;
}

static void test_master_lists(void **state)
{
	(void)state;
	for (size_t i = 0; i < COUNT(variants); i++) {
		struct variant v = variants[i];

		assert_int_equal(read_list(&v, GENUINE), SIGNED_LIST_HOLDS);
		assert_int_equal(read_list(&v, GROUP), SIGNED_LIST_CHANGED);
		assert_int_equal(read_list(&v, OWN_KEY), SIGNED_LIST_CHANGED);
		assert_int_equal(read_list(&v, OWN_CERTIFICATE), SIGNED_LIST_UNSIGNED);
		v.attributes = NID_sha1;
		assert_int_equal(read_list(&v, GENUINE), SIGNED_LIST_UNSIGNED);
	}
}

static int setup(void **state)
{
	(void)state;
	csca = make((struct sod_wanted){.name = "csca", .country = "DE"});
	neighbour = make((struct sod_wanted){.name = "csca", .country = "FR"});
	rsa = sod_make_key(SOD_RSA);
	ec = EVP_EC_gen("P-224");
	forgers_ec = EVP_EC_gen("P-224");
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	sod_free(&csca);
	sod_free(&neighbour);
	EVP_PKEY_free(rsa);
	EVP_PKEY_free(ec);
	EVP_PKEY_free(forgers_ec);
	return 0;
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_genuine_chips),
		cmocka_unit_test(test_forged_chips),
		cmocka_unit_test(test_weak_digests),
		cmocka_unit_test(test_nothing_else_is_accepted),
		cmocka_unit_test(test_master_lists),
	};

	return cmocka_run_group_tests(tests, setup, teardown);
}
