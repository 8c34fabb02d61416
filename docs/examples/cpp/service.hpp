// Calls to biomatchd with plain gRPC: typed faults, repeats and fail-over, for one thread at a time.
#pragma once

#include <grpcpp/generic/generic_stub.h>
#include <grpcpp/grpcpp.h>
#include <grpcpp/impl/codegen/proto_utils.h>

#include <algorithm>
#include <chrono>
#include <fstream>
#include <iterator>
#include <map>
#include <memory>
#include <random>
#include <sstream>
#include <stdexcept>
#include <string>
#include <thread>
#include <vector>

#include "google/rpc/error_details.pb.h"
#include "google/rpc/status.pb.h"
#include "grpc/health/v1/health.pb.h"

namespace example {

namespace health = grpc::health::v1;
using google::protobuf::Message;
using std::chrono::milliseconds;
using clock_type = std::chrono::steady_clock;

constexpr milliseconds one_try{5000};   // until a try is given up
constexpr milliseconds all_tries{15000}; // until the call is

// Nothing was decided. Never treat it as NO_MATCH: the gate stays shut and an officer comes.
class fault : public std::runtime_error {
public:
    explicit fault(const grpc::Status &status) : std::runtime_error(status.error_message()), code(status.error_code()) {
        google::rpc::Status details;
        google::rpc::ErrorInfo info;
        google::rpc::RetryInfo retry;
        google::rpc::BadRequest bad;

        if (!details.ParseFromString(status.error_details()))
            return;
        for (const auto &detail : details.details()) {
            if (detail.UnpackTo(&info))
                reason = info.reason();
            else if (detail.UnpackTo(&retry))
                wait = milliseconds(retry.retry_delay().seconds() * 1000 + retry.retry_delay().nanos() / 1000000);
            else if (detail.UnpackTo(&bad) && bad.field_violations_size() > 0)
                field = bad.field_violations(0).field();
        }
    }

    // Whether the same request may succeed a moment later, or at another address.
    bool is_passing() const {
        if (code == grpc::StatusCode::RESOURCE_EXHAUSTED)
            return reason.empty() || reason == "OVERLOADED" || reason == "OUT_OF_MEMORY";
        return code == grpc::StatusCode::UNAVAILABLE || code == grpc::StatusCode::DEADLINE_EXCEEDED ||
               reason == "FOLLOWS_ANOTHER";
    }

    grpc::StatusCode code;
    std::string reason, field;
    milliseconds wait{0};
};

inline std::string read(const std::string &path) {
    std::ifstream file(path, std::ios::binary);
    std::string bytes{std::istreambuf_iterator<char>(file), {}};
    if (!file)
        throw std::runtime_error("cannot read " + path);
    return bytes;
}

using channel = std::shared_ptr<grpc::Channel>;

// The service at one of several addresses, with this endpoint's certificate.
class service {
public:
    service(const std::string &targets, const std::string &ca, const std::string &endpoint) {
        grpc::SslCredentialsOptions tls;
        tls.pem_root_certs = read(ca);
        tls.pem_private_key = read(endpoint + ".key");
        tls.pem_cert_chain = read(endpoint + ".pem");

        grpc::ChannelArguments options;
        options.SetInt(GRPC_ARG_ENABLE_RETRIES, 0);        // call() knows better
        options.SetInt(GRPC_ARG_KEEPALIVE_TIME_MS, 20000); // finds a dead connection before the next traveller does
        options.SetInt(GRPC_ARG_KEEPALIVE_TIMEOUT_MS, 5000);
        options.SetInt("grpc.http2.ping_timeout_ms", 5000); // the same limit in newer versions of gRPC
        options.SetInt(GRPC_ARG_KEEPALIVE_PERMIT_WITHOUT_CALLS, 1);
        options.SetInt(GRPC_ARG_HTTP2_MAX_PINGS_WITHOUT_DATA, 0);
        options.SetInt(GRPC_ARG_INITIAL_RECONNECT_BACKOFF_MS, 200);
        options.SetInt(GRPC_ARG_MAX_RECONNECT_BACKOFF_MS, 2000);

        std::istringstream list(targets);
        for (std::string target; std::getline(list, target, ',');)
            channels_.push_back(grpc::CreateCustomChannel(target, grpc::SslCredentials(tls), options));
        if (channels_.empty())
            throw std::invalid_argument("name an address, as HOST:PORT");
    }

    // Calls until there is an answer. A write needs a request_id, so that it can be repeated.
    void call(const std::string &name, const std::string &method, const Message &request, Message &answer,
              clock_type::time_point end = clock_type::now() + all_tries) {
        for (milliseconds pause{200};;) {
            if (!chosen_.count(name))
                chosen_[name] = serving(name);
            const grpc::Status status = once(chosen_[name], "/" + name + "/" + method, request, answer,
                                             std::min<clock_type::duration>(one_try, end - clock_type::now()));
            if (status.ok())
                return;
            chosen_.erase(name);
            const fault failure(status);
            pause = failure.wait.count() ? std::max(pause, failure.wait) : std::min(pause * 2, milliseconds(5000));
            // So that a hall full of kiosks does not come back as one.
            const milliseconds wait = pause + milliseconds(std::uniform_int_distribution<>(0, pause.count() / 2)(random_));
            if (!failure.is_passing() || clock_type::now() + wait > end)
                throw failure;
            std::this_thread::sleep_for(wait);
        }
    }

private:
    // The generic stub needs only the messages. Generated stubs work too, but take far longer to compile.
    static grpc::Status once(const channel &to, const std::string &path, const Message &request, Message &answer,
                             clock_type::duration limit) {
        grpc::CompletionQueue queue;
        grpc::ClientContext context;
        grpc::Status status;
        void *tag = nullptr;
        bool done = false;

        context.set_deadline(std::chrono::system_clock::now() + std::chrono::duration_cast<milliseconds>(limit));
        const auto call = grpc::TemplatedGenericStub<Message, Message>(to).PrepareUnaryCall(&context, path, request, &queue);
        call->StartCall();
        call->Finish(&answer, &status, &status);
        return queue.Next(&tag, &done) && done ? status : grpc::Status::CANCELLED;
    }

    // The first address whose health says that it serves.
    channel serving(const std::string &name) {
        health::HealthCheckRequest request;
        request.set_service(name);
        for (const auto &each : channels_) {
            health::HealthCheckResponse answer;
            if (once(each, "/grpc.health.v1.Health/Check", request, answer, std::chrono::seconds(1)).ok() &&
                answer.status() == health::HealthCheckResponse::SERVING)
                return each;
        }
        return channels_.front(); // whose own error then says what is wrong
    }

    std::vector<channel> channels_;
    std::map<std::string, channel> chosen_;
    std::mt19937 random_{std::random_device{}()};
};

// Returns 128 random bits, for a request_id.
inline std::string new_id() {
    std::random_device random;
    std::ostringstream text;
    for (int i = 0; i < 4; i++)
        text << std::hex << random() << (i < 3 ? "-" : "");
    return text.str();
}

inline const char *code_name(grpc::StatusCode code) {
    static const char *const names[] = {"OK", "CANCELLED", "UNKNOWN", "INVALID_ARGUMENT", "DEADLINE_EXCEEDED", "NOT_FOUND",
        "ALREADY_EXISTS", "PERMISSION_DENIED", "RESOURCE_EXHAUSTED", "FAILED_PRECONDITION", "ABORTED", "OUT_OF_RANGE",
        "UNIMPLEMENTED", "INTERNAL", "UNAVAILABLE", "DATA_LOSS", "UNAUTHENTICATED"};
    return code >= 0 && static_cast<size_t>(code) < std::size(names) ? names[code] : "UNKNOWN";
}

} // namespace example
