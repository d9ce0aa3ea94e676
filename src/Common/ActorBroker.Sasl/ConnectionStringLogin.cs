using ActorBroker.Model.Options;
using ActorBroker.Model.Security;

namespace ActorBroker.Sasl;

/// <summary>A PLAIN login whose password is an Azure connection string, as Event Hubs' Kafka clients send it.</summary>
internal sealed class ConnectionStringLogin(AzureOptions options, SharedAccessKey key, Secret value)
{
    public const string User = "$ConnectionString";

    public SharedAccessKey Key => key;

    /// <summary>Gets whether the key still has the value and the rights.</summary>
    public bool IsCurrent => options.FindKey(key.Name)?.Continues(key, value) == true;

    /// <summary>Returns null if the string names no key, or has a wrong value.</summary>
    public static ConnectionStringLogin? Verify(AzureOptions options, string connectionString)
    {
        var fields = connectionString.Split(';', 64).Select(static field => field.Split('=', 2, StringSplitOptions.TrimEntries))
            .ToLookup(static field => field[0], static field => field.ElementAtOrDefault(1), StringComparer.OrdinalIgnoreCase);
        return fields["SharedAccessKeyName"].ToList() is [{ } name] && fields["SharedAccessKey"].ToList() is [{ } given]
            && options.FindKey(name) is { } key && key.Match(given) is { } value
            ? new(options, key, value)
            : null;
    }
}
