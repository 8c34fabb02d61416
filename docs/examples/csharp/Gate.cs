// A gate, or with a DOCUMENT an arrival counter. docs/integrate.md#programs-to-start-from explains the arguments.
// Exits with 0 if the traveller may go on. After any other status, an officer has to come.
using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Threading.Tasks;
using Biomatch.V1;
using Google.Protobuf;

public sealed class Gate
{
    private Service service;
    private string purpose, gallery, subject, born, document;

    private async Task<bool> MayGoOn(IEnumerable<Probe> camera)
    {
        foreach (var capture in camera)
        {
            var next = await (document == "-" ? Verify(capture) : Arrive(capture));
            if (next.Step == Step.WaitForCase)
            {
                Console.WriteLine("wait for the officer");
                next = await AwaitVerdict(next);
            }
            if (next.Step != Step.CaptureAgain)
                return next.Step == Step.GoOn; // An unset or unknown step means an officer.
            Console.WriteLine(next.Text);
        }
        return false;
    }

    private async Task<NextStep> Verify(Probe capture)
    {
        var request = new VerifyRequest
        {
            Purpose = purpose, Gallery = gallery, SubjectId = subject, Age = new Age { DateOfBirth = born },
            Probe = capture,
        };
        var answer = await service.Call("biomatch.v1.MatchingService", (channel, until) =>
            new MatchingService.MatchingServiceClient(channel).VerifyAsync(request, deadline: until));
        return Record(answer.Receipt, answer.Next);
    }

    // Stores the capture if it matches the document. With a chip, set Dg2, Sod and Dg1 in place of the picture.
    private async Task<NextStep> Arrive(Probe capture)
    {
        var request = new EnrolRequest
        {
            Purpose = purpose, Gallery = gallery, SubjectId = subject, Age = new Age { DateOfBirth = born },
            Reference = capture, Document = new Document { Picture = Read(document) },
            RequestId = Guid.NewGuid().ToString(), // A repeat under this id returns the first answer.
        };
        var answer = await service.Call("biomatch.v1.EnrolmentService", (channel, until) =>
            new EnrolmentService.EnrolmentServiceClient(channel).EnrolAsync(request, deadline: until));
        return Record(answer.Receipt, answer.Next);
    }

    private async Task<NextStep> AwaitVerdict(NextStep next)
    {
        var end = DateTime.UtcNow.AddMinutes(15);
        while (next.Step == Step.WaitForCase)
        {
            await Task.Delay(200); // A service that stops answers at once.
            var request = new AwaitCaseRequest { Purpose = purpose, CaseId = next.CaseId };
            var answer = await service.Call("biomatch.v1.CaseService", (channel, until) =>
                new CaseService.CaseServiceClient(channel).AwaitCaseAsync(request, deadline: until), end);
            next = Record(answer.Receipt, answer.Next);
        }
        return next;
    }

    // Keeps the receipt, as `biomatch audit prove` reads it, and returns the next step.
    private static NextStep Record(Receipt receipt, NextStep next)
    {
        if (receipt != null)
            Console.WriteLine("receipt {0}:{1}", receipt.Sequence, Convert.ToHexString(receipt.Hash.ToByteArray()).ToLowerInvariant());
        return next ?? new NextStep();
    }

    private static Probe Read(string path)
    {
        return new Probe { Image = new Image { Data = ByteString.CopyFrom(File.ReadAllBytes(path)) } };
    }

    public static async Task<int> Main(string[] args)
    {
        if (args.Length < 9)
        {
            Console.Error.WriteLine("gate TARGETS CA ENDPOINT PURPOSE GALLERY SUBJECT BORN DOCUMENT|- CAPTURE...");
            return 64;
        }
        try
        {
            using (var service = new Service(args[0], args[1], args[2]))
            {
                var gate = new Gate
                {
                    service = service, purpose = args[3], gallery = args[4], subject = args[5], born = args[6], document = args[7],
                };
                var passed = await gate.MayGoOn(args.Skip(8).Select(Read));
                Console.WriteLine(passed ? "go on" : "call an officer");
                return passed ? 0 : 3;
            }
        }
        catch (Fault fault) // Nothing was decided.
        {
            Console.Error.WriteLine("fault {0} {1} {2} {3}", fault.Code, fault.Reason == "" ? "-" : fault.Reason,
                fault.Field == "" ? "-" : fault.Field, fault.Message);
            return 4;
        }
    }
}
