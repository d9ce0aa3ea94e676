namespace ActorBroker.Sasl;

/// <summary>Whose ticket logs in, and where it is for.</summary>
/// <param name="Host">The server's name, as its principal has it.</param>
/// <param name="Service">What the server's principal begins with.</param>
public sealed record KerberosLogin(string Host, string Service)
{
    /// <summary>Null for whoever has the tickets, or the first of the key table.</summary>
    public string? Principal { get; init; }

    /// <summary>A file with the client's key; null for tickets that are there.</summary>
    public string? KeyTab { get; init; }

    /// <summary>Where the tickets are; null for the user's own.</summary>
    public string? TicketCache { get; init; }
}
