using System.Buffers.Binary;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Azure.Administration.Deliveries;

/// <summary>Creates the URLs of topics and of manual handshakes.</summary>
internal static class GridUrls
{
    private const long CodeLifetimeSeconds = 600;

    /// <summary>Returns the URL of a topic; only its path if the node has no listener.</summary>
    public static string OfTopic(ServiceContext context, string topic) => $"{BaseOf(context)}/{topic}/api/events";

    /// <summary>Returns the URL with which a webhook consents later; null if the node has no listener.</summary>
    public static string? OfValidation(ServiceContext context, BusEntity subscription, Guid code) =>
        (BaseOf(context), GridSettings.NamesOf(subscription)) is ({ } root, var (topic, name))
            ? $"{root}/topics/{topic}/eventsubscriptions/{name}/validate?id={code}"
            : null;

    /// <summary>Returns a validation code. It has its time and a signature, so any node can verify it without stored state.</summary>
    public static Guid CreateCode(BusEntity subscription, long nowMs)
    {
        var seconds = (uint)(nowMs / 1000);
        var signed = $"{seconds} {subscription.Grid!.Target} {subscription.Grid.Query?.Value}";
        var code = HMACSHA256.HashData(subscription.Secret.ToByteArray(), Encoding.UTF8.GetBytes(signed));
        BinaryPrimitives.WriteUInt32LittleEndian(code, seconds);
        return new(code.AsSpan(0, 16));
    }

    /// <summary>Returns whether a code is recent, and was sent to the subscription's present URL.</summary>
    public static bool IsValidCode(BusEntity subscription, Guid code, long nowMs)
    {
        var given = code.ToByteArray();
        long seconds = BinaryPrimitives.ReadUInt32LittleEndian(given);
        return (nowMs / 1000) - seconds <= CodeLifetimeSeconds
            && CryptographicOperations.FixedTimeEquals(given, CreateCode(subscription, seconds * 1000).ToByteArray());
    }

    private static string? BaseOf(ServiceContext context)
    {
        var port = context.Node.Ports.Where(static port => port.Setting.StartsWith("event-grid.", StringComparison.Ordinal))
            .MaxBy(static port => port.CertificateExpiry is not null);
        if (context.Options.EventGrid.PublicUrl is not null || port is null)
        {
            return context.Options.EventGrid.PublicUrl?.TrimEnd('/');
        }

        var (bound, clients) = (port.Address.Address, context.Node.ClientListener);
        var host = bound.Equals(IPAddress.Any) || bound.Equals(IPAddress.IPv6Any) ? clients.AdvertisedHost ?? clients.Host : $"{bound}";
        host = host is "" or "0.0.0.0" or "::" ? "localhost" : host;
        return new UriBuilder(port.CertificateExpiry is null ? "http" : "https", host, port.Address.Port).Uri.AbsoluteUri.TrimEnd('/');
    }
}
