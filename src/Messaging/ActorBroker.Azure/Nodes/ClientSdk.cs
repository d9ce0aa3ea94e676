using System.Text.RegularExpressions;
using Amqp.Framing;

namespace ActorBroker.Azure.Nodes;

/// <summary>The service for which a client is written. On Azure, hubs and entities are in separate namespaces.</summary>
internal enum ClientSdk
{
    Generic,
    ServiceBus,
    EventHubs,
}

internal static partial class ClientSdks
{
    /// <summary>Recognizes Azure's SDKs by a product or user agent such as <c>azsdk-go-azservicebus</c>.</summary>
    public static ClientSdk Of(Open open) =>
        open.Properties?.Values.OfType<string>().Select(static text => Agent().Match(text)).FirstOrDefault(static one => one.Success) switch
        {
            null => ClientSdk.Generic,
            var match => match.Groups["hubs"].Success ? ClientSdk.EventHubs : ClientSdk.ServiceBus,
        };

    /// <summary>Returns whether a client is one of Azure's .NET SDKs, including those from before the <c>azsdk</c> user agents.</summary>
    public static bool IsDotNet(Open open) => open.Properties?.Values.OfType<string>().Any(static text =>
        text.Contains("azsdk-net", StringComparison.OrdinalIgnoreCase)
        || text.StartsWith("Microsoft.Azure.", StringComparison.Ordinal)) == true;

    [GeneratedRegex(@"azsdk-[a-z.-]{1,40}?(?:servicebus|(?<hubs>eventhub))", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Agent();
}
