using ActorBroker.Model.Security;

namespace ActorBroker.Client;

/// <summary>The options of Java's login module for Kerberos, and what Kafka has beside them.</summary>
internal static class KerberosProperties
{
    public const string Module = "com.sun.security.auth.module.Krb5LoginModule";
    public const string Service = "sasl.kerberos.service.name";

    private const string Jaas = "sasl.jaas.config";

    /// <summary>The last ones change nothing here: tickets are always renewed where there is a key, and nobody is ever asked for a password.</summary>
    private static readonly string[] Options = ["useKeyTab", "keyTab", "principal", "useTicketCache", "ticketCache", "serviceName", "storeKey", "doNotPrompt", "renewTGT", "refreshKrb5Config", "isInitiator", "debug"];

    public static ClientSasl Bind(PropertyValues values, JaasEntry? login)
    {
        SaslProperties.Allow(values, login, Options);
        return new ClientSasl
        {
            Mechanism = "GSSAPI",
            Kerberos = new ClientKerberos
            {
                ServiceName = ServiceName(values, login),
                Principal = login?.Find("principal") ?? values.Text("sasl.kerberos.principal"),
                KeyTab = Place(values, login, "useKeyTab", "keyTab") ?? values.Text("sasl.kerberos.keytab"),
                TicketCache = Place(values, login, "useTicketCache", "ticketCache"),
            },
        };
    }

    private static string ServiceName(PropertyValues values, JaasEntry? login)
    {
        var (ofModule, general) = (login?.Find("serviceName"), values.Text(Service));
        return ofModule is null || general is null || ofModule == general
            ? ofModule ?? general ?? "kafka"
            : throw values.Wrong(Service, $"does not match the serviceName in {Jaas}.");
    }

    /// <summary>Like Java it wants to be told in so many words that a file is meant to be used.</summary>
    private static string? Place(PropertyValues values, JaasEntry? login, string use, string place)
    {
        var isUsed = string.Equals(login?.Find(use), "true", StringComparison.OrdinalIgnoreCase);
        return login?.Find(place) switch
        {
            null when isUsed && place == "keyTab" => throw values.Wrong(Jaas, $"has no {place}."),
            { } path when !isUsed => throw values.Wrong(Jaas, $"has {place}, which needs {use}=true."),
            var path => path,
        };
    }
}
