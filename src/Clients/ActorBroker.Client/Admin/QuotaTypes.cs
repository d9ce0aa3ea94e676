namespace ActorBroker.Client;

/// <summary>One component of a quota entity.</summary>
/// <param name="Type"><c>user</c>, <c>client-id</c> or <c>ip</c>.</param>
/// <param name="Name">The name; null for the default entity of this type.</param>
public readonly record struct QuotaSubject(string Type, string? Name)
{
    /// <summary>The entity type for authenticated users.</summary>
    public const string UserType = "user";
    /// <summary>The entity type for client ids.</summary>
    public const string ClientType = "client-id";
    /// <summary>The entity type for IP addresses.</summary>
    public const string IpType = "ip";

    /// <summary>Returns the subject for a user; null selects the default user quota.</summary>
    public static QuotaSubject User(string? name) => new(UserType, name);

    /// <summary>Returns the subject for a client id; null selects the default client quota.</summary>
    public static QuotaSubject Client(string? id) => new(ClientType, id);

    /// <summary>Returns the subject for an IP address; null selects the default IP quota.</summary>
    public static QuotaSubject Ip(string? address) => new(IpType, address);
}

/// <summary>The quotas of a user, a client id, a user and client id pair, or an IP address.</summary>
/// <param name="Subjects">A single subject, or a user and a client id.</param>
/// <param name="Values">The quota values by Kafka name, such as <c>producer_byte_rate</c>.</param>
public sealed record QuotaDescription(IReadOnlyList<QuotaSubject> Subjects, IReadOnlyDictionary<string, double> Values);

/// <summary>A quota to set, or to remove.</summary>
/// <param name="Value">The new value; null removes the quota.</param>
public readonly record struct QuotaChange(string Key, double? Value);
