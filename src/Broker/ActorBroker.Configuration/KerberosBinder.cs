using ActorBroker.Model.Access;
using ActorBroker.Model.Options;
using ActorBroker.Model.Security;

namespace ActorBroker.Configuration;

/// <summary>The settings of Kerberos, below <c>sasl.kerberos</c>.</summary>
internal static class KerberosBinder
{
    private const string JaasKey = "sasl.kerberos.jaas-config";
    private const string RulesKey = "sasl.kerberos.principal-to-local-rules";

    public static KerberosOptions Bind(SettingsReader read, KerberosOptions options)
    {
        var module = Module(read);
        CheckRules(read, options.PrincipalToLocalRules);
        return options with
        {
            ServiceName = module.GetValueOrDefault("serviceName")
                ?? (options.ServiceName.Length > 0 ? options.ServiceName : new KerberosOptions().ServiceName),
            Principal = module.GetValueOrDefault("principal"),
            KeyTab = options.KeyTab ?? module.GetValueOrDefault("keyTab"),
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

    private static void CheckRules(SettingsReader read, IReadOnlyList<string> rules)
    {
        try
        {
            _ = KerberosRules.Parse(rules);
        }
        catch (FormatException error)
        {
            read.Add(RulesKey, $"{error.Message}.");
        }
    }
}
