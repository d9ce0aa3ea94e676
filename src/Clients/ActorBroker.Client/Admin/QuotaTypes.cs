namespace ActorBroker.Client;

/// <summary>One side of who has a quota.</summary>
/// <param name="Type"><c>user</c>, <c>client-id</c> or <c>ip</c>.</param>
/// <param name="Name">Null for all that have no quota of their own.</param>
public readonly record struct QuotaSubject(string Type, string? Name)
{
    /// <summary>Of users who log in.</summary>
    public const string UserType = "user";
    /// <summary>Of client ids.</summary>
    public const string ClientType = "client-id";
    /// <summary>Of addresses.</summary>
    public const string IpType = "ip";

    /// <summary>A user; null for all others.</summary>
    public static QuotaSubject User(string? name) => new(UserType, name);

    /// <summary>A client id; null for all others.</summary>
    public static QuotaSubject Client(string? id) => new(ClientType, id);

    /// <summary>An address; null for all others.</summary>
    public static QuotaSubject Ip(string? address) => new(IpType, address);
}

/// <summary>The quotas of somebody: of a user, of a client id, of a client id of a user, or of an address.</summary>
/// <param name="Subjects">One, or a user and a client id.</param>
/// <param name="Values">By Kafka's names, as <c>producer_byte_rate</c>.</param>
public sealed record QuotaDescription(IReadOnlyList<QuotaSubject> Subjects, IReadOnlyDictionary<string, double> Values);

/// <summary>A quota to set, or to remove.</summary>
/// <param name="Value">Null removes it.</param>
public readonly record struct QuotaChange(string Key, double? Value);
