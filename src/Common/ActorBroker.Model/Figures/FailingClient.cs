namespace ActorBroker.Model.Figures;

/// <summary>A client whose requests or connections keep failing for one reason.</summary>
/// <param name="Kind">One of <see cref="ClientFailureKind"/>.</param>
/// <param name="Principal">Null if the client has not authenticated.</param>
/// <param name="Subject">The topic, resource, API or listener.</param>
/// <param name="Code">Kafka's error, the denied operation, or the reason itself.</param>
internal sealed record FailingClient(string Kind, string Address, string? Principal, string Subject, string Code)
{
    /// <summary>Gets the client id of the latest failure.</summary>
    public string? ClientId { get; init; }

    /// <summary>Gets the message of the latest failure; null if the code is all that is known.</summary>
    public string? Message { get; init; }

    /// <summary>Gets the command that would allow a denied operation.</summary>
    public string? Command { get; init; }

    public long Count { get; init; }

    /// <summary>Gets the time since the latest failure.</summary>
    public long QuietMs { get; init; }

    /// <summary>Returns the client as log lines and findings name it.</summary>
    public string DescribeClient() =>
        $"{(string.IsNullOrEmpty(ClientId) ? "a client" : $"client {ClientId}")}"
        + $"{(Principal is null or "User:ANONYMOUS" ? "" : $" of {Principal}")} at {Address}";
}

/// <summary>The kinds of <see cref="FailingClient"/>. They are strings, so that a later release can add one.</summary>
internal static class ClientFailureKind
{
    public const string Produce = "produce";
    public const string Request = "request";
    public const string UnknownTopic = "unknown_topic";
    public const string Denied = "denied";
    public const string Authentication = "authentication";
    public const string Tls = "tls";
    public const string Protocol = "protocol";
    public const string Limit = "limit";

    public static IReadOnlyList<string> All { get; } = [Produce, Request, UnknownTopic, Denied, Authentication, Tls, Protocol, Limit];
}
