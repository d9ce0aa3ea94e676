namespace ActorBroker.Model.Options;

/// <summary>How a listener's connections are secured; the numbers are Kafka's.</summary>
public enum SecurityProtocol : short
{
    /// <summary>Neither encrypted nor authenticated.</summary>
    Plaintext = 0,

    /// <summary>Over TLS; clients may have certificates.</summary>
    Ssl = 1,

    /// <summary>Clients log in, and everything can be read on the way.</summary>
    SaslPlaintext = 2,

    /// <summary>Clients log in over TLS.</summary>
    SaslSsl = 3,
}

/// <summary>Kafka's names of <see cref="SecurityProtocol"/>, and what each means.</summary>
public static class SecurityProtocols
{
    private static readonly string[] Names = ["PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"];

    /// <summary>All names.</summary>
    public static IReadOnlyList<string> All => Names;

    public static string KafkaName(this SecurityProtocol protocol) => Names[(int)protocol];

    /// <summary>Whether connections are encrypted.</summary>
    public static bool UsesTls(this SecurityProtocol protocol) => protocol is SecurityProtocol.Ssl or SecurityProtocol.SaslSsl;

    /// <summary>Whether clients have to log in.</summary>
    public static bool UsesSasl(this SecurityProtocol protocol) => protocol is SecurityProtocol.SaslPlaintext or SecurityProtocol.SaslSsl;

    /// <summary>Reads a name, in any case; null for an unknown one.</summary>
    public static SecurityProtocol? Parse(string name) =>
        Array.FindIndex(Names, known => known.Equals(name, StringComparison.OrdinalIgnoreCase)) is var index and >= 0 ? (SecurityProtocol)index : null;
}
