/* Certificates taken back, while their owners are connected. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "bench.h"

/* The lists of DIR/NAME.pem from now on; what the reload says of them. */
static int revoke_by(struct bench *b, const char *name)
{
	static char path[128];

	snprintf(path, sizeof(path), "%s/%s.pem", dir, name);
	b->options.crl = path;
	b->message[0] = '\0';
	return bench_reload(b);
}

static void test_open_connections_end(void **state)
{
	struct bench b;
	struct client *kiosk = begin(&b), *revoked = connect_as(&b, "revoked");

	(void)state;
	client_request(kiosk, 1, "/test/Echo", NULL);
	client_request(revoked, 1, "/test/Hang", NULL);
	EVENTUALLY(b.record.opens == 2);
	assert_int_equal(stat_of(&b).crl_ends_ms, 0);
	assert_int_equal(revoke_by(&b, "crl"), 0);
	assert_in_range(stat_of(&b).crl_ends_ms, clock_wall_ms(), clock_wall_ms() + 3601 * 1000);
	CLIENT_UNTIL(revoked, false);
	EVENTUALLY(b.record.cancels == 1);
	assert_int_equal(stat_of(&b).revoked, 1);
	assert_false(is_let_in(&b, "revoked", TLS1_3_VERSION));
	/* Nobody else notices. */
	client_message(kiosk, 1, "hello", 5, true);
	check_message(client_end(kiosk, 1), 0, "hello");
	assert_true(is_let_in(&b, "kiosk", TLS1_3_VERSION));
	client_free(revoked);
	end(&b, kiosk);
}

/* A handshake that began before the list came must not end in a connection. */
static void test_handshake_under_way(void **state)
{
	struct bench b;
	struct client *c;

	(void)state;
	bench_init(&b);
	bench_open(&b);
	c = client_new(net_server_port(b.server), dir, "revoked", TLS1_3_VERSION);
	EVENTUALLY(stat_of(&b).handshaking == 1);
	assert_int_equal(revoke_by(&b, "crl"), 0);
	if (client_handshake(c)) {
		client_greet(c);
		CLIENT_UNTIL(c, false);
	}
	EVENTUALLY(!stat_of(&b).connections);
	assert_int_equal(b.record.opens, 0);
	client_free(c);
	bench_close(&b);
}

/* A list that ought to have been replaced keeps out whom it names, and nobody else. */
static void test_lists_out_of_date(void **state)
{
	static const char *const names[] = {"crl-old", "crl-early"};

	(void)state;
	for (size_t i = 0; i < 2; i++) {
		struct bench b;

		bench_init(&b);
		bench_open(&b);
		assert_int_equal(revoke_by(&b, names[i]), 0);
		assert_true(is_let_in(&b, "kiosk", TLS1_3_VERSION));
		assert_false(is_let_in(&b, "revoked", TLS1_3_VERSION));
		bench_close(&b);
	}
}

/* What is no list of our CAs is refused, and the one before stays in force. */
static void test_bad_lists_are_refused(void **state)
{
	static const struct {
		const char *name, *why;
	} bad[] = {
		{"crl-none", "cannot be read"},          {"kiosk", "no whole revocation list"},
		{"crl-cut", "no whole revocation list"}, {"crl-two", "no whole revocation list"},
		{"crl-other", "none of the client CAs"},
	};
	char path[128], text[4096];
	struct bench b;
	size_t len;
	FILE *f;

	(void)state;
	bench_init(&b);
	bench_open(&b);
	assert_int_equal(revoke_by(&b, "crl"), 0);
	snprintf(path, sizeof(path), "%s/crl.pem", dir);
	f = fopen(path, "r");
	assert_non_null(f);
	len = fread(text, 1, sizeof(text), f);
	assert_int_equal(fclose(f), 0);
	/* One that was cut off while it was copied, alone and behind a whole one. */
	snprintf(path, sizeof(path), "%s/crl-cut.pem", dir);
	f = fopen(path, "w");
	assert_non_null(f);
	assert_int_equal(fwrite(text, 1, len / 2, f), len / 2);
	assert_int_equal(fclose(f), 0);
	snprintf(path, sizeof(path), "%s/crl-two.pem", dir);
	f = fopen(path, "w");
	assert_non_null(f);
	assert_int_equal(fwrite(text, 1, len, f), len);
	assert_int_equal(fwrite(text, 1, len / 2, f), len / 2);
	assert_int_equal(fclose(f), 0);
	for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
		assert_int_equal(revoke_by(&b, bad[i].name), BM_ETLS);
		if (!strstr(b.message, bad[i].why) || !strstr(b.message, bad[i].name))
			fail_msg("%s", b.message);
		assert_true(is_let_in(&b, "kiosk", TLS1_3_VERSION));
		assert_false(is_let_in(&b, "revoked", TLS1_3_VERSION));
	}
	bench_close(&b);
	unlink(path);
	snprintf(path, sizeof(path), "%s/crl-cut.pem", dir);
	unlink(path);
}

/* Writes DIR/NAME.pem: what two others hold. */
static void join_files(const char *name, const char *first, const char *second)
{
	const char *from[] = {first, second};
	char path[128], text[4096];
	FILE *out, *in;

	snprintf(path, sizeof(path), "%s/%s.pem", dir, name);
	out = fopen(path, "w");
	assert_non_null(out);
	for (int i = 0; i < 2; i++) {
		snprintf(path, sizeof(path), "%s/%s.pem", dir, from[i]);
		in = fopen(path, "r");
		assert_non_null(in);
		fwrite(text, 1, fread(text, 1, sizeof(text), in), out);
		fclose(in);
	}
	assert_int_equal(fclose(out), 0);
}

static void remove_file(const char *name)
{
	char path[128];

	snprintf(path, sizeof(path), "%s/%s.pem", dir, name);
	unlink(path);
	snprintf(path, sizeof(path), "%s/%s.key", dir, name);
	unlink(path);
}

/*
 * Of a CA without a list nobody knows whom it has revoked. Lists that lack one of those before are
 * refused; a server that starts with them serves the others.
 */
static void test_every_ca_needs_its_list(void **state)
{
	char path[128];
	struct bench b;

	(void)state;
	bench_init(&b);
	bench_open(&b);
	join_files("cas", "ca", "other-ca");
	snprintf(path, sizeof(path), "%s/cas.pem", dir);
	b.options.client_ca = path;
	assert_int_equal(bench_reload(&b), 0);
	assert_int_equal(revoke_by(&b, "crl"), BM_ETLS);
	assert_non_null(strstr(b.message, "no revocation list of the client CA /CN=other-ca"));
	assert_true(is_let_in(&b, "stranger", TLS1_3_VERSION));
	join_files("lists", "crl", "crl-other");
	assert_int_equal(revoke_by(&b, "lists"), 0);
	assert_int_equal(stat_of(&b).cas_unlisted, 0);
	assert_true(is_let_in(&b, "stranger", TLS1_3_VERSION));
	assert_false(is_let_in(&b, "revoked", TLS1_3_VERSION));
	assert_int_equal(revoke_by(&b, "crl"), BM_ETLS);
	bench_close(&b);

	bench_open(&b);
	assert_int_equal(stat_of(&b).cas_unlisted, 1);
	assert_true(is_let_in(&b, "kiosk", TLS1_3_VERSION));
	assert_false(is_let_in(&b, "revoked", TLS1_3_VERSION));
	assert_false(is_let_in(&b, "stranger", TLS1_3_VERSION));
	/* Other files can be renewed meanwhile. */
	assert_int_equal(revoke_by(&b, "crl"), 0);
	bench_close(&b);
	remove_file("cas");
	remove_file("lists");
}

/* A root that has no list certifies the issuing CA, which has one: its endpoints are let in. */
static void test_root_without_list(void **state)
{
	char path[128], lists[128];
	struct bench b;

	(void)state;
	join_files("cas", "ca", "sub-ca");
	snprintf(path, sizeof(path), "%s/cas.pem", dir);
	snprintf(lists, sizeof(lists), "%s/crl-below.pem", dir);
	bench_init(&b);
	b.options.client_ca = path;
	b.options.crl = lists;
	bench_open(&b);
	assert_true(is_let_in(&b, "below", TLS1_3_VERSION));
	bench_close(&b);
	remove_file("cas");
}

/* A CA is renewed: same name, new key. Each of the two has a list, which does not say whose it is.
 */
static void test_renewed_ca(void **state)
{
	struct test_ca renewed = {.key = EVP_EC_gen("P-256")};
	char path[128];
	struct bench b;

	(void)state;
	renewed.certificate = certs_sign_as(&(struct test_ca){.key = renewed.key}, renewed.key,
					    "ca", 1, NULL, true);
	snprintf(path, sizeof(path), "%s/renewed.pem", dir);
	certs_write(path, renewed.certificate);
	certs_make(dir, &renewed, "fresh", 10, "URI:" KIOSK);
	certs_make(dir, &renewed, "fresh-revoked", 11, "URI:" KIOSK);
	certs_revoke(dir, &renewed, "crl-renewed", 11, -20, 3600, false);
	join_files("cas", "ca", "renewed");
	snprintf(path, sizeof(path), "%s/cas.pem", dir);
	bench_init(&b);
	b.options.client_ca = path;
	bench_open(&b);
	assert_int_equal(revoke_by(&b, "crl"), BM_ETLS);
	assert_non_null(strstr(b.message, "no revocation list of the client CA /CN=ca"));
	for (int i = 0; i < 2; i++) {
		join_files("lists", i ? "crl-renewed" : "crl", i ? "crl" : "crl-renewed");
		assert_int_equal(revoke_by(&b, "lists"), 0);
		assert_true(is_let_in(&b, "kiosk", TLS1_3_VERSION));
		assert_true(is_let_in(&b, "fresh", TLS1_3_VERSION));
		assert_false(is_let_in(&b, "revoked", TLS1_3_VERSION));
		assert_false(is_let_in(&b, "fresh-revoked", TLS1_3_VERSION));
	}
	bench_close(&b);
	certs_free_ca(&renewed);
	remove_file("cas");
	remove_file("lists");
	remove_file("renewed");
	remove_file("fresh");
	remove_file("fresh-revoked");
	remove_file("crl-renewed");
}

/* Taking back a CA takes back what it has issued, also where somebody is connected. */
static void test_revoked_intermediate(void **state)
{
	char path[128];
	struct client *c;
	struct bench b;

	(void)state;
	join_files("cas", "ca", "sub-ca");
	snprintf(path, sizeof(path), "%s/cas.pem", dir);
	bench_init(&b);
	b.options.client_ca = path;
	bench_open(&b);
	join_files("lists", "crl", "crl-below");
	assert_int_equal(revoke_by(&b, "lists"), 0);
	c = connect_as(&b, "below");
	client_request(c, 1, "/test/Hang", NULL);
	EVENTUALLY(b.record.opens == 1);
	join_files("lists", "crl-sub-ca", "crl-below");
	assert_int_equal(revoke_by(&b, "lists"), 0);
	CLIENT_UNTIL(c, false);
	assert_int_equal(stat_of(&b).revoked, 1);
	assert_false(is_let_in(&b, "below", TLS1_3_VERSION));
	assert_true(is_let_in(&b, "kiosk", TLS1_3_VERSION));
	end(&b, c);
	remove_file("cas");
	remove_file("lists");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_open_connections_end),
		cmocka_unit_test(test_handshake_under_way),
		cmocka_unit_test(test_lists_out_of_date),
		cmocka_unit_test(test_bad_lists_are_refused),
		cmocka_unit_test(test_every_ca_needs_its_list),
		cmocka_unit_test(test_root_without_list),
		cmocka_unit_test(test_renewed_ca),
		cmocka_unit_test(test_revoked_intermediate),
	};

	return cmocka_run_group_tests(tests, make_certificates, remove_certificates);
}
