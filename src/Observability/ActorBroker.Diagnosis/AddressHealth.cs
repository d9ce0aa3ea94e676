using System.Globalization;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using ActorBroker.Client;

namespace ActorBroker.Diagnosis;

/// <summary>Connects to the brokers where clients are told to, and looks at their certificates.</summary>
public static class AddressHealth
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan Soon = TimeSpan.FromDays(30);

    /// <param name="isEncrypted">Whether the brokers speak TLS there.</param>
    public static async Task<IReadOnlyList<Finding>> RunAsync(IReadOnlyList<BrokerAddress> brokers, bool isEncrypted, TimeProvider time, CancellationToken cancellation) =>
        [.. (await Task.WhenAll(brokers.Select(broker => LookAsync(broker, isEncrypted, time, cancellation)))).OfType<Finding>()];

    private static async Task<Finding?> LookAsync(BrokerAddress broker, bool isEncrypted, TimeProvider time, CancellationToken cancellation)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        deadline.CancelAfter(Timeout);
        try
        {
            using var client = new TcpClient();
            await client.ConnectAsync(broker.Host, broker.Port, deadline.Token);
            return isEncrypted ? await CertificateAsync(client, broker, time, deadline.Token) : null;
        }
        catch (Exception problem) when (problem is SocketException or IOException or AuthenticationException or OperationCanceledException && !cancellation.IsCancellationRequested)
        {
            return Unreachable(broker, problem is OperationCanceledException ? "connection timed out" : problem.Message);
        }
    }

    internal static Finding Unreachable(BrokerAddress broker, string reason) => Finding.Problem(
        $"broker {broker.NodeId} advertises {broker.Host}:{broker.Port}, which is unreachable from this machine ({reason})",
        "Set advertised.listeners on that broker to an address that clients can reach, or check the network and firewalls") with
    {
        Outage = new(OutageKind.Address, broker.NodeId),
    };

    private static async Task<Finding?> CertificateAsync(TcpClient client, BrokerAddress broker, TimeProvider time, CancellationToken cancellation)
    {
        var last = DateTime.MaxValue;
        await using var stream = new SslStream(client.GetStream(), leaveInnerStreamOpen: false, (_, certificate, _, _) =>
        {
            // Whether it is the right one, the commands' own connections have found out; here only its end counts.
            last = certificate is null ? last : DateTime.Parse(certificate.GetExpirationDateString(), CultureInfo.CurrentCulture).ToUniversalTime();
            return true;
        });
        await stream.AuthenticateAsClientAsync(new SslClientAuthenticationOptions { TargetHost = broker.Host }, cancellation);
        var left = last - time.GetUtcNow().UtcDateTime;
        var day = last.ToString("yyyy-MM-dd", CultureInfo.InvariantCulture);
        return left > Soon ? null : new Finding(
            left < TimeSpan.Zero ? FindingLevel.Problem : FindingLevel.Warning,
            $"the certificate of broker {broker.NodeId} {(left < TimeSpan.Zero ? "expired" : "expires")} on {day}",
            "Replace the certificate; nodes reload it without a restart");
    }
}
