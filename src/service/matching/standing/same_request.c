#include "same_request.h"

#include <openssl/evp.h>

#include "attempt_counts.h"
#include "base/clock.h"
#include "base/crypto.h"

/* How long a request that has raised a suspicion is remembered. */
#define SAME_REQUEST_SUSPICION_MS (INT64_C(30) * 60 * 1000)
/* From this length on, a value counts by its hash. The audit log needs that of a picture, too. */
#define SAME_REQUEST_LONG 1024

struct same_request_hash {
	ProtobufCBuffer buffer;
	struct service_call *call;
	EVP_MD_CTX *context;
	bool is_ok;
};

static struct probe *same_request_find_picture(const struct service_call *call, struct bytes value)
{
	for (struct probe *probe = call->request.probes; probe; probe = probe->next) {
		struct probe *pictures = probe->n_frames ? probe->frames : probe;

		for (size_t i = 0; i < (probe->n_frames ?: 1); i++) {
			if (pictures[i].picture.data == value.data &&
			    pictures[i].picture.len == value.len)
				return &pictures[i];
		}
	}
	return NULL;
}

/* Returns NULL if memory is lacking. */
static const uint8_t *same_request_hash_value(struct service_call *call, struct bytes value)
{
	struct probe *picture = same_request_find_picture(call, value);
	uint8_t *hash;

	if (picture && picture->hash)
		return picture->hash;
	hash = call_alloc(call, AUDIT_HASH_LEN);
	if (!hash || audit_hash(value, hash))
		return NULL;
	if (picture)
		picture->early_hash = hash;
	return hash;
}

/* protobuf-c appends the bytes of a field in one piece, after their length. */
static void same_request_append(ProtobufCBuffer *buffer, size_t len, const uint8_t *data)
{
	struct same_request_hash *hash = (struct same_request_hash *)buffer;

	if (len >= SAME_REQUEST_LONG) {
		data = same_request_hash_value(hash->call, (struct bytes){data, len});
		len = AUDIT_HASH_LEN;
	}
	hash->is_ok = hash->is_ok && data && EVP_DigestUpdate(hash->context, data, len);
}

static int same_request_hash_message(struct service_call *call, const ProtobufCMessage *message,
				     uint8_t out[AUDIT_HASH_LEN])
{
	struct same_request_hash hash = {
		.buffer = {same_request_append}, .call = call, .context = EVP_MD_CTX_new()};

	hash.is_ok = hash.context && EVP_DigestInit_ex(hash.context, crypto_sha256(), NULL);
	protobuf_c_message_pack_to_buffer(message, &hash.buffer);
	hash.is_ok = hash.is_ok && EVP_DigestFinal_ex(hash.context, out, NULL);
	EVP_MD_CTX_free(hash.context);
	return hash.is_ok ? 0 : BM_ENOMEM;
}

static int same_request_hash_fields(struct service_call *call, uint8_t out[AUDIT_HASH_LEN])
{
	const size_t size = call->request.message->descriptor->sizeof_message;
	ProtobufCMessage *copy = call_alloc(call, size);
	const char **id;

	if (!copy)
		return BM_ENOMEM;
	id = call_field(memcpy(copy, call->request.message, size), "request_id");
	if (id)
		*id = "";
	return same_request_hash_message(call, copy, out);
}

int same_request_digest(struct service_call *call)
{
	uint8_t hash[AUDIT_HASH_LEN] = {0}, *digest;
	const struct bytes parts[] = {bytes_of_text(call->client.uri),
				      bytes_of_text(call->rpc->path),
				      {hash, sizeof(hash)}};
	int error;

	if (call->attempts.request)
		return 0;
	digest = call_alloc(call, KEYS_PSEUDONYM_LEN);
	error = digest ? same_request_hash_fields(call, hash) : BM_ENOMEM;
	if (!error)
		error = keys_pseudonym(call->service->options.keys, KEYS_REQUEST, parts, 3, digest);
	if (!error)
		call->attempts.request = digest;
	return error;
}

bool same_request_is_known(const struct service_call *call)
{
	const struct attempts *attempts = &call->attempts;

	return attempts->is_counted || attempts->is_in_case ||
	       (attempts->request &&
		attempt_counts_is_kept(call->service->attempts, attempts->request,
				       clock_monotonic_ns()));
}

void same_request_note(const struct service_call *call)
{
	const uint8_t *request = call->attempts.request;
	const int64_t now_ns = clock_monotonic_ns();

	if (!request)
		return;
	attempt_counts_set_shared(call->service->attempts, request, 1,
				  now_ns + SAME_REQUEST_SUSPICION_MS * CLOCK_NS_PER_MS, now_ns);
	writer_share_attempt(call->service->options.writer, request,
			     clock_wall_ms() + SAME_REQUEST_SUSPICION_MS, false);
}

uint64_t same_request_mix(uint64_t sum, uint64_t more)
{
	uint8_t both[2 * sizeof(sum)];

	bytes_put_be64(both, sum);
	bytes_put_be64(both + sizeof(sum), more);
	return bytes_checksum(both, sizeof(both));
}
