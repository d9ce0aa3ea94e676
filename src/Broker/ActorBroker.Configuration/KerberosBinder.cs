using ActorBroker.Model.Access;
using ActorBroker.Model.Options;
using ActorBroker.Model.Security;

namespace ActorBroker.Configuration;

/// <summary>The settings of Kerberos, below <c>sasl.kerberos</c>.</summary>
internal static class KerberosBinder
{
    private const string JaasKey = "sasl.kerberos.jaas-config";
    private const string RulesKey = "sasl.kerberos.principal-to-local-rules";

    public static KerberosOptions Bind(SettingsReader read)
    {
        var module = Module(read);
        return new KerberosOptions
        {
            ServiceName = module.GetValueOrDefault("serviceName") ?? read.OptionalText("sasl.kerberos.service-name") ?? "kafka",
            Principal = module.GetValueOrDefault("principal"),
            KeyTab = read.OptionalText("sasl.kerberos.keytab") ?? module.GetValueOrDefault("keyTab"),
            PrincipalToLocalRules = Rules(read),
        };
    }

    /// <summary>The options of Java's login module; the others are about tickets, which a node does not need.</summary>
    private static IReadOnlyDictionary<string, string> Module(SettingsReader read)
    {
        try
        {
            return read.OptionalText(JaasKey) is { } text ? JaasEntry.Parse(text).Options : new Dictionary<string, string>();
        }
        catch (FormatException error)
        {
            read.Add(JaasKey, error.Message);
            return new Dictionary<string, string>();
        }
    }

    private static IReadOnlyList<string> Rules(SettingsReader read)
    {
        var rules = read.List(RulesKey);
        try
        {
            _ = KerberosRules.Parse(rules);
        }
        catch (FormatException error)
        {
            read.Add(RulesKey, $"{error.Message}.");
        }

        return rules;
    }
}
