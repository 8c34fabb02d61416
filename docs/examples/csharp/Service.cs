// Calls to biomatchd with plain gRPC: typed faults, repeats and fail-over, for one task at a time.
using System;
using System.Collections.Generic;
using System.Linq;
using System.Net.Http;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Threading.Tasks;
using Google.Protobuf;
using Google.Rpc;
using Grpc.Core;
using Grpc.Health.V1;
using Grpc.Net.Client;

// Nothing was decided. Never treat it as NO_MATCH: the gate stays shut and an officer comes.
public sealed class Fault : Exception
{
    public StatusCode Code { get; }
    public string Reason { get; } = "";
    public string Field { get; } = "";
    public TimeSpan Wait { get; } = TimeSpan.Zero;

    public Fault(RpcException error) : base(error.Status.Detail, error)
    {
        Code = error.StatusCode;
        var details = error.Trailers.GetValueBytes("grpc-status-details-bin");
        if (details == null)
            return;
        foreach (var detail in Google.Rpc.Status.Parser.ParseFrom(details).Details)
        {
            if (detail.TryUnpack(out ErrorInfo info))
                Reason = info.Reason;
            else if (detail.TryUnpack(out RetryInfo retry))
                Wait = retry.RetryDelay.ToTimeSpan();
            else if (detail.TryUnpack(out BadRequest bad) && bad.FieldViolations.Count > 0)
                Field = bad.FieldViolations[0].Field;
        }
    }

    // Whether the same request may succeed a moment later, or at another address.
    public bool IsPassing
    {
        get
        {
            if (Code == StatusCode.ResourceExhausted)
                return Reason == "" || Reason == "OVERLOADED" || Reason == "OUT_OF_MEMORY";
            return Code == StatusCode.Unavailable || Code == StatusCode.DeadlineExceeded || Reason == "FOLLOWS_ANOTHER";
        }
    }
}

// The service at one of several addresses, with this endpoint's certificate.
public sealed class Service : IDisposable
{
    private static readonly TimeSpan OneTry = TimeSpan.FromSeconds(5); // until a try is given up
    private static readonly TimeSpan AllTries = TimeSpan.FromSeconds(15); // until the call is
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(5);

    private readonly List<GrpcChannel> channels;
    private readonly Dictionary<string, GrpcChannel> chosen = new Dictionary<string, GrpcChannel>();
    private readonly Random random = new Random();

    public Service(string targets, string ca, string endpoint)
    {
        // Windows does not accept a key that is only in memory: export it to PKCS#12 and import that.
        var own = X509Certificate2.CreateFromPemFile(endpoint + ".pem", endpoint + ".key");
        var trust = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
        };
        trust.CustomTrustStore.ImportFromPemFile(ca);
        var tls = new SslClientAuthenticationOptions
        {
            EnabledSslProtocols = SslProtocols.Tls12 | SslProtocols.Tls13, // Windows 10 has no TLS 1.3
            ClientCertificates = new X509CertificateCollection { own },
            CertificateChainPolicy = trust,
        };
        channels = targets.Split(',').Select(target => GrpcChannel.ForAddress("https://" + target, new GrpcChannelOptions
        {
            DisposeHttpClient = true,
            HttpHandler = new SocketsHttpHandler
            {
                SslOptions = tls,
                ConnectTimeout = TimeSpan.FromSeconds(2),
                KeepAlivePingDelay = TimeSpan.FromSeconds(20), // finds a dead connection before the next traveller does
                KeepAlivePingTimeout = TimeSpan.FromSeconds(5),
                KeepAlivePingPolicy = HttpKeepAlivePingPolicy.Always,
            },
        })).ToList();
    }

    public void Dispose()
    {
        foreach (var channel in channels)
            channel.Dispose();
    }

    // Calls until there is an answer. A write needs a request_id, so that it can be repeated.
    public async Task<T> Call<T>(string name, Func<GrpcChannel, DateTime, AsyncUnaryCall<T>> call, DateTime? limit = null)
    {
        var end = limit ?? DateTime.UtcNow + AllTries;
        for (var pause = TimeSpan.FromMilliseconds(200); ;)
        {
            Fault fault;
            try
            {
                var until = DateTime.UtcNow + OneTry;
                return await Once(name, channel => call(channel, until < end ? until : end));
            }
            catch (Fault failure)
            {
                fault = failure;
            }
            pause = fault.Wait > pause ? fault.Wait : fault.Wait > TimeSpan.Zero ? pause
                : pause + pause < LongestPause ? pause + pause : LongestPause;
            // So that a hall full of kiosks does not come back as one.
            var wait = pause + TimeSpan.FromMilliseconds(random.NextDouble() * pause.TotalMilliseconds / 2);
            if (!fault.IsPassing || DateTime.UtcNow + wait > end)
                throw fault;
            await Task.Delay(wait);
        }
    }

    private async Task<T> Once<T>(string name, Func<GrpcChannel, AsyncUnaryCall<T>> call)
    {
        try
        {
            if (!chosen.ContainsKey(name))
                chosen[name] = await Serving(name);
            return await call(chosen[name]);
        }
        catch (RpcException error)
        {
            chosen.Remove(name);
            throw new Fault(error);
        }
    }

    // The first address whose health says that it serves.
    private async Task<GrpcChannel> Serving(string name)
    {
        foreach (var channel in channels)
        {
            try
            {
                var health = await new Health.HealthClient(channel).CheckAsync(
                    new HealthCheckRequest { Service = name }, deadline: DateTime.UtcNow.AddSeconds(1));
                if (health.Status == HealthCheckResponse.Types.ServingStatus.Serving)
                    return channel;
            }
            catch (RpcException)
            {
                continue;
            }
        }
        return channels[0]; // whose own error then says what is wrong
    }
}
