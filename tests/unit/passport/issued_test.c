/* Documents as states really issue them, and trust as an operator really has it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "trust.h"

#define DAY TRUST_DAY

static const struct bytes dg2 = {(const uint8_t *)"a picture's data group", 22};

/* TD3 of ICAO's specimen, for Germany, which has one letter and two fillers. */
#define ZONE                                                                                       \
	"P<D<<MUSTERMANN<<ERIKA<<<<<<<<<<<<<<<<<<<<<<"                                             \
	"L898902C36D<<7408122F1204159ZE184226B<<<<<10"
static const struct bytes dg1 = {(const uint8_t *)"\x61\x5b\x5f\x1f\x58" ZONE, 93};

struct state {
	struct trust_dir dir;
	struct sod_authority old, new, link; /* CSCA keys of one name */
	struct sod_authority by_old, by_new; /* document signers */
};

static struct sod_authority make(struct sod_wanted wanted)
{
	struct sod_authority out;

	wanted.kind = SOD_EC_NAMED;
	wanted.country = "de";
	wanted.from_s = wanted.from_s ? wanted.from_s : -DAY;
	wanted.to_s = wanted.to_s ? wanted.to_s : DAY;
	sod_make(&wanted, &out);
	return out;
}

static int setup(void **state)
{
	struct state *s = calloc(1, sizeof(*s));

	assert_non_null(s);
	trust_dir_make(&s->dir);
	s->old = make((struct sod_wanted){.name = "csca-germany"});
	s->new = make((struct sod_wanted){.name = "csca-germany"});
	s->link = make((struct sod_wanted){
		.name = "link",
		.issuer = &s->old,
		.key = s->new.key,
		.subject = X509_get_subject_name(s->new.certificate),
	});
	s->by_old = make((struct sod_wanted){.name = "signer", .issuer = &s->old});
	s->by_new = make((struct sod_wanted){.name = "signer", .issuer = &s->new});
	trust_write_certificate(&s->dir, "old.cer", s->old.certificate);
	*state = s;
	return 0;
}

static int teardown(void **state)
{
	struct state *s = *state;

	sod_free(&s->by_new);
	sod_free(&s->by_old);
	sod_free(&s->link);
	sod_free(&s->new);
	sod_free(&s->old);
	trust_dir_remove(&s->dir);
	free(s);
	return 0;
}

struct rules_of_test {
	const char *revocation, *sha1;
};

static struct passive_verdict check(const struct state *s, const struct sod_signing *how,
				    struct rules_of_test rules)
{
	const struct passive_options options = {
		.csca = s->dir.path, .revocation = rules.revocation, .sha1 = rules.sha1};
	struct bytes sod = sod_sign(how, dg2);
	const struct passive_files files = {.sod = sod, .dg2 = dg2, .dg1 = how->dg1};
	char message[PASSIVE_MESSAGE_LEN];
	struct passive_verdict verdict;
	struct passive_trust *trust;

	assert_int_equal(passive_open(&options, &trust, message), 0);
	assert_string_equal(message, "");
	assert_int_equal(passive_check(trust, &files, (int64_t)time(NULL) * 1000, &verdict), 0);
	passive_close(trust);
	free((void *)(uintptr_t)sod.data);
	return verdict;
}

static void expect(const struct state *s, const struct sod_signing *how, struct rules_of_test rules,
		   enum passive_result result, uint32_t findings)
{
	struct passive_verdict verdict = check(s, how, rules);

	assert_int_equal(verdict.findings, findings);
	assert_int_equal(verdict.result, result);
}

#define FOUND(name) (1u << PASSIVE_##name)
#define OFF         ((struct rules_of_test){.revocation = "off"})

/* What states write into an EF.SOD beside what Doc 9303 asks for. */
static void test_signatures_as_issued(void **state)
{
	const struct state *s = *state;
	const struct sod_signing good[] = {
		{.type = "1.2.840.113549.1.7.1"},  /* China */
		{.type = "1.3.27.1.1.1"},          /* Belgium, France */
		{.type = "1.2.528.1.1006.1.20.1"}, /* the Netherlands */
		{.by_key = true},
		{.newer = true},
		{.second = &s->by_new}, /* whose CSCA is not trusted here */
	};

	for (size_t i = 0; i < sizeof(good) / sizeof(good[0]); i++) {
		struct sod_signing how = good[i];

		how.signer = &s->by_old;
		expect(s, &how, OFF, PASSIVE_AUTHENTIC, 0);
	}
	/* Malaysia: the issuer in another order; one certificate has the serial number. */
	expect(s, &(struct sod_signing){.signer = &s->by_old, .misnamed = true}, OFF,
	       PASSIVE_AUTHENTIC, FOUND(SIGNER_IDENTIFIER));
}

/* Russia signed with SHA-1 up to 2020, for documents that are valid up to 2031. */
static void test_sha1(void **state)
{
	const struct state *s = *state;
	struct sod_authority weak =
		make((struct sod_wanted){.name = "weak", .issuer = &s->old, .md = EVP_sha1()});
	const struct sod_signing how[] = {
		{.signer = &s->by_old, .md = EVP_sha1()},
		{.signer = &s->by_old, .group_md = EVP_sha1()}, /* Spain */
		{.signer = &weak},                              /* Italy */
	};
	const struct sod_signing forged = {.signer = &s->by_new, .md = EVP_sha1()};

	for (size_t i = 0; i < sizeof(how) / sizeof(how[0]); i++) {
		const struct {
			const char *rule;
			enum passive_result result;
		} rules[] = {
			{NULL, PASSIVE_NOT_AUTHENTIC},
			{"refuse", PASSIVE_NOT_AUTHENTIC},
			{"refer", PASSIVE_UNDETERMINED},
			{"default=refuse DE=refer", PASSIVE_UNDETERMINED},
			{"default=refer DE=refuse", PASSIVE_NOT_AUTHENTIC},
			{"default=refer RU=refuse", PASSIVE_UNDETERMINED},
		};

		for (size_t r = 0; r < sizeof(rules) / sizeof(rules[0]); r++)
			expect(s, &how[i], (struct rules_of_test){"off", rules[r].rule},
			       i ? PASSIVE_AUTHENTIC : rules[r].result, i ? 0 : FOUND(ALGORITHM));
		expect(s, &how[i], (struct rules_of_test){"off", "DE=strict"},
		       PASSIVE_NOT_AUTHENTIC, FOUND(ALGORITHM));
	}
	/* The rest is checked all the same. */
	assert_true(check(s, &forged, (struct rules_of_test){"off", "refer"}).findings &
		    FOUND(SIGNER_UNKNOWN));
	sod_free(&weak);
}

/* Two keys of a state, and one list signed with the newer one or the older one. */
static void test_keys_and_lists(void **state)
{
	struct state *s = *state;
	const struct sod_authority *signers[] = {&s->by_old, &s->by_new};
	const struct sod_authority *keys[] = {&s->old, &s->new};

	trust_write_certificate(&s->dir, "new.cer", s->new.certificate);
	for (size_t by = 0; by < 2; by++) {
		for (size_t of = 0; of < 2; of++) {
			const struct sod_signing how = {.signer = signers[of]};
			const struct rules_of_test hard = {.revocation = "hard"};

			trust_write_list(&s->dir, "list.crl",
					 sod_revoke(keys[by], NULL, -DAY, DAY));
			expect(s, &how, hard, PASSIVE_AUTHENTIC, 0);
			trust_write_list(&s->dir, "list.crl",
					 sod_revoke(keys[by], signers[of]->certificate, -DAY, DAY));
			expect(s, &how, hard, PASSIVE_NOT_AUTHENTIC, FOUND(SIGNER_REVOKED));
			/* What was revoked stays so when the list is old. */
			trust_write_list(
				&s->dir, "list.crl",
				sod_revoke(keys[by], signers[of]->certificate, -2 * DAY, -DAY));
			expect(s, &how, hard, PASSIVE_NOT_AUTHENTIC, FOUND(SIGNER_REVOKED));
		}
	}
}

static void test_revocation_rules(void **state)
{
	struct state *s = *state;
	const struct sod_signing how = {.signer = &s->by_old};
	const struct {
		const char *rule;
		enum passive_result result;
		uint32_t findings;
	} rules[] = {
		{NULL, PASSIVE_AUTHENTIC, FOUND(REVOCATION_UNCHECKED)},
		{"soft", PASSIVE_AUTHENTIC, FOUND(REVOCATION_UNCHECKED)},
		{"off", PASSIVE_AUTHENTIC, 0},
		{"hard", PASSIVE_UNDETERMINED, FOUND(REVOCATION_UNKNOWN)},
		{"default=soft DE=hard", PASSIVE_UNDETERMINED, FOUND(REVOCATION_UNKNOWN)},
		{"default=hard DE=off", PASSIVE_AUTHENTIC, 0},
	};

	for (size_t i = 0; i < sizeof(rules) / sizeof(rules[0]); i++)
		expect(s, &how, (struct rules_of_test){rules[i].rule, NULL}, rules[i].result,
		       rules[i].findings);
	/* Somebody else's list says nothing, whatever its name. */
	trust_write_list(&s->dir, "list.crl",
			 sod_revoke(&s->new, s->by_old.certificate, -DAY, DAY));
	expect(s, &how, (struct rules_of_test){"hard", NULL}, PASSIVE_UNDETERMINED,
	       FOUND(REVOCATION_UNKNOWN));
}

static void test_wrong_rules(void **state)
{
	const struct state *s = *state;
	static const char *const wrong[] = {
		"sometimes", "default=", "DE=", "de=hard", "DE=on", "DEU=hard"};
	struct passive_trust *trust = NULL;
	char message[PASSIVE_MESSAGE_LEN];

	for (size_t i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++) {
		assert_int_equal(passive_open(&(struct passive_options){.csca = s->dir.path,
									.revocation = wrong[i]},
					      &trust, message),
				 BM_ECONF);
		assert_non_null(strstr(message, "documents.revocation: "));
		assert_non_null(strstr(message, wrong[i]));
	}
	assert_null(trust);
}

/* After two changes of name, the newest list still covers the first CSCA's signers. */
static void test_list_under_a_new_name(void **state)
{
	const struct state *s = *state;
	const struct sod_signing how = {.signer = &s->by_old};
	const struct rules_of_test hard = {.revocation = "hard"};
	struct sod_authority roots[] = {make((struct sod_wanted){.name = "second"}),
					make((struct sod_wanted){.name = "third"})};
	const struct {
		const char *file;
		const struct sod_authority *from, *to;
	} links[] = {
		{"third-link.cer", &roots[0], &roots[1]},
		{"untrusted-link.cer", &s->new, &roots[0]},
		{"second-link.cer", &s->old, &roots[0]},
	};

	trust_write_certificate(&s->dir, "third.cer", roots[1].certificate);
	trust_write_list(&s->dir, "list.crl",
			 sod_revoke(&roots[1], s->by_old.certificate, -DAY, DAY));
	for (size_t i = 0; i < 3; i++) {
		struct sod_authority link = make((struct sod_wanted){
			.name = "link",
			.issuer = links[i].from,
			.key = links[i].to->key,
			.subject = X509_get_subject_name(links[i].to->certificate)});

		expect(s, &how, hard, PASSIVE_UNDETERMINED, FOUND(REVOCATION_UNKNOWN));
		trust_write_certificate(&s->dir, links[i].file, link.certificate);
		sod_free(&link);
	}
	expect(s, &how, hard, PASSIVE_NOT_AUTHENTIC, FOUND(SIGNER_REVOKED));
	trust_write_list(&s->dir, "list.crl", sod_revoke(&roots[1], NULL, -DAY, DAY));
	expect(s, &how, hard, PASSIVE_AUTHENTIC, 0);
	sod_free(&roots[0]);
	sod_free(&roots[1]);
}

/* The old key vouches for the new one, whose own certificate has not come yet. */
static void test_link_certificate(void **state)
{
	const struct state *s = *state;
	const struct sod_signing how = {.signer = &s->by_new};

	expect(s, &how, OFF, PASSIVE_UNDETERMINED, FOUND(SIGNER_UNKNOWN));
	trust_write_certificate(&s->dir, "link.cer", s->link.certificate);
	expect(s, &how, OFF, PASSIVE_AUTHENTIC, 0);
}

/* Belgium's, Luxembourg's and Portugal's do not say that they are a CA's. */
static void test_link_without_flag(void **state)
{
	const struct state *s = *state;
	struct sod_authority link = make((struct sod_wanted){
		.name = "link",
		.issuer = &s->old,
		.key = s->new.key,
		.subject = X509_get_subject_name(s->new.certificate),
		.unusual = true,
	});

	trust_write_certificate(&s->dir, "link.cer", link.certificate);
	expect(s, &(struct sod_signing){.signer = &s->by_new}, OFF, PASSIVE_AUTHENTIC, 0);
	sod_free(&link);
}

/* The Philippines' signers list the types of their documents in a shorter way. */
static void test_list_of_types(void **state)
{
	const struct state *s = *state;
	struct sod_authority signer = make((struct sod_wanted){
		.name = "signer", .issuer = &s->old, .types = "P", .unusual = true});

	expect(s, &(struct sod_signing){.signer = &signer}, OFF, PASSIVE_AUTHENTIC, 0);
	sod_free(&signer);
}

/* One bad file costs nobody the rest, and is named. */
static void test_bad_file(void **state)
{
	const struct state *s = *state;
	char message[PASSIVE_MESSAGE_LEN];
	struct passive_trust *trust;
	const struct passive_end *ends;

	trust_write(&s->dir, "damaged.cer", "\x30\x82\x01", 3);
	trust_write(&s->dir, "notes.txt", "hello", 5);
	trust_write_certificate(&s->dir, "signer.cer", s->by_old.certificate);
	assert_int_equal(
		passive_open(&(struct passive_options){.csca = s->dir.path}, &trust, message), 0);
	assert_non_null(strstr(message, "/damaged.cer: "));
	assert_non_null(strstr(message, "; 2 more "));
	assert_int_equal(passive_ends(trust, &ends), 1);
	assert_string_equal(ends->country, "DE");
	assert_in_range(ends->csca_s, time(NULL) + DAY - 60, time(NULL) + DAY);
	assert_int_equal(ends->list_s, 0);
	passive_close(trust);
}

static void test_zone(void **state)
{
	struct state *s = *state;
	struct sod_signing how = {.signer = &s->by_old, .dg1 = dg1};
	uint8_t changed[93];

	expect(s, &how, OFF, PASSIVE_AUTHENTIC, 0);
	/* Another state's document, which this one signed. */
	memcpy(changed, dg1.data, sizeof(changed));
	memcpy(changed + 7, "FRA", 3);
	how.dg1.data = changed;
	expect(s, &how, OFF, PASSIVE_NOT_AUTHENTIC, FOUND(ISSUING_STATE));
	memcpy(changed + 7, "UTO", 3);
	expect(s, &how, OFF, PASSIVE_UNDETERMINED, FOUND(ISSUING_STATE));
	memcpy(changed + 7, "D<<", 3);
	changed[5 + 44]++;
	expect(s, &how, OFF, PASSIVE_UNDETERMINED, FOUND(CHECK_DIGITS));
}

/* A zone that was not signed is found by its digest. */
static void test_changed_zone(void **state)
{
	const struct state *s = *state;
	const struct bytes sod =
		sod_sign(&(struct sod_signing){.signer = &s->by_old, .dg1 = dg2}, dg2);
	const struct passive_files files = {.sod = sod, .dg2 = dg2, .dg1 = dg1};
	char message[PASSIVE_MESSAGE_LEN];
	struct passive_verdict verdict;
	struct passive_trust *trust;

	assert_int_equal(
		passive_open(&(struct passive_options){.csca = s->dir.path}, &trust, message), 0);
	assert_int_equal(passive_check(trust, &files, (int64_t)time(NULL) * 1000, &verdict), 0);
	assert_int_equal(verdict.result, PASSIVE_NOT_AUTHENTIC);
	assert_int_equal(verdict.finding, PASSIVE_DIGEST);
	passive_close(trust);
	free((void *)(uintptr_t)sod.data);
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_signatures_as_issued),
		TEST(test_sha1),
		TEST(test_keys_and_lists),
		TEST(test_revocation_rules),
		TEST(test_wrong_rules),
		TEST(test_link_certificate),
		TEST(test_list_under_a_new_name),
		TEST(test_bad_file),
		TEST(test_zone),
		TEST(test_changed_zone),
		TEST(test_link_without_flag),
		TEST(test_list_of_types),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
