// A gate, or with a DOCUMENT an arrival counter. docs/integrate.md#programs-to-start-from explains the arguments.
// Exits with 0 if the traveller may go on. After any other status, an officer has to come.
#include <iostream>

#include "biomatch/v1/case_service.pb.h"
#include "biomatch/v1/enrolment_service.pb.h"
#include "biomatch/v1/matching_service.pb.h"
#include "service.hpp"

namespace v1 = biomatch::v1;

struct gate {
    example::service &service;
    std::string purpose, gallery, subject, born, document;

    bool may_go_on(const std::vector<std::string> &captures) {
        for (const auto &capture : captures) {
            v1::NextStep next = document == "-" ? verify(capture) : arrive(capture);
            if (next.step() == v1::STEP_WAIT_FOR_CASE) {
                std::cout << "wait for the officer" << std::endl;
                next = await_verdict(next);
            }
            if (next.step() != v1::STEP_CAPTURE_AGAIN)
                return next.step() == v1::STEP_GO_ON; // An unset or unknown step means an officer.
            std::cout << next.text() << std::endl;
        }
        return false;
    }

private:
    v1::NextStep verify(const std::string &capture) {
        auto request = about_traveller<v1::VerifyRequest>();
        v1::VerifyResponse answer;

        request.mutable_probe()->mutable_image()->set_data(example::read(capture));
        service.call("biomatch.v1.MatchingService", "Verify", request, answer);
        return record(answer);
    }

    // Stores the capture if it matches the document. With a chip, set dg2, sod and dg1 in place of the picture.
    v1::NextStep arrive(const std::string &capture) {
        auto request = about_traveller<v1::EnrolRequest>();
        v1::EnrolResponse answer;

        request.set_request_id(example::new_id()); // A repeat under this id returns the first answer.
        request.mutable_reference()->mutable_image()->set_data(example::read(capture));
        request.mutable_document()->mutable_picture()->mutable_image()->set_data(example::read(document));
        service.call("biomatch.v1.EnrolmentService", "Enrol", request, answer);
        return record(answer);
    }

    v1::NextStep await_verdict(v1::NextStep next) {
        const auto end = example::clock_type::now() + std::chrono::minutes(15);
        v1::AwaitCaseRequest request;
        v1::AwaitCaseResponse answer;

        request.set_purpose(purpose);
        while (next.step() == v1::STEP_WAIT_FOR_CASE) {
            std::this_thread::sleep_for(std::chrono::milliseconds(200)); // A service that stops answers at once.
            request.set_case_id(next.case_id());
            service.call("biomatch.v1.CaseService", "AwaitCase", request, answer, end);
            next = record(answer);
        }
        return next;
    }

    template <class Request> Request about_traveller() const {
        Request request;

        request.set_purpose(purpose);
        request.set_gallery(gallery);
        request.set_subject_id(subject);
        request.mutable_age()->set_date_of_birth(born);
        return request;
    }

    // Keeps the receipt, as `biomatch audit prove` reads it, and returns the next step.
    template <class Answer> static v1::NextStep record(const Answer &answer) {
        static const char digits[] = "0123456789abcdef";

        if (answer.has_receipt()) {
            std::cout << "receipt " << answer.receipt().sequence() << ':';
            for (unsigned char byte : answer.receipt().hash())
                std::cout << digits[byte >> 4] << digits[byte & 15];
            std::cout << '\n';
        }
        return answer.next();
    }
};

int main(int argc, char **argv) {
    if (argc < 10) {
        std::cerr << "gate TARGETS CA ENDPOINT PURPOSE GALLERY SUBJECT BORN DOCUMENT|- CAPTURE...\n";
        return 64;
    }
    try {
        example::service service(argv[1], argv[2], argv[3]);
        const bool passed = gate{service, argv[4], argv[5], argv[6], argv[7], argv[8]}.may_go_on({argv + 9, argv + argc});
        std::cout << (passed ? "go on\n" : "call an officer\n");
        return passed ? 0 : 3;
    } catch (const example::fault &fault) { // Nothing was decided.
        std::cerr << "fault " << example::code_name(fault.code) << " " << (fault.reason.empty() ? "-" : fault.reason) << " "
                  << (fault.field.empty() ? "-" : fault.field) << " " << fault.what() << "\n";
    } catch (const std::exception &error) {
        std::cerr << "fault " << error.what() << "\n";
    }
    return 4;
}
