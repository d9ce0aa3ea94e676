using System.Text.RegularExpressions;
using ActorBroker.Configuration;
using ActorBroker.Model.Options;
using ActorBroker.Model.Security;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Testing;

/// <summary>Applies a test's broker settings to the listener that the test cluster creates itself.</summary>
internal static partial class TestListener
{
    private static readonly string[] PasswordMechanisms = ["PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"];

    /// <summary>Returns the SASL options of a cluster with users. One password mechanism stays, for the cluster's own clients.</summary>
    public static SaslOptions SaslOf(TestKafkaOptions wanted)
    {
        var given = wanted.Configs.Where(static config => SaslSetting().IsMatch(config.Key)).ToList();
        var sasl = given is [] ? wanted.Sasl with { FailureDelayMs = 0, PlainUsers = new Dictionary<string, Secret>() } : Load();
        var users = sasl.PlainUsers.Where(static user => user.Key != "-").ToDictionary();
        foreach (var (name, password) in wanted.Users)
        {
            users[name] = new Secret(password);
        }

        var hasPasswords = sasl.EnabledMechanisms.Intersect(PasswordMechanisms).Any();
        return sasl with
        {
            PlainUsers = users,
            EnabledMechanisms = hasPasswords ? sasl.EnabledMechanisms : [.. sasl.EnabledMechanisms, "PLAIN"],
        };

        // The loader reads SASL settings only for a SASL listener, and requires a PLAIN user.
        SaslOptions Load()
        {
            var name = wanted.Tls ? "SASL_SSL" : "SASL_PLAINTEXT";
            string[] sets =
            [
                $"listeners={name}://127.0.0.1:0", $"listener.security.protocol.map={name}:SASL_PLAINTEXT",
                $"sasl.enabled.mechanisms={string.Join(',', PasswordMechanisms)}", "connection.failed.authentication.delay.ms=0",
                "actorbroker.sasl.plain.users=[\"-:-\"]", .. given.Select(static config => $"{config.Key}={config.Value}"),
            ];
            return OptionsLoader.Load(new SettingSources { Sets = sets }).Options.Listeners[0].Sasl!;
        }
    }

    /// <summary>Returns the mechanism with which the cluster's own clients authenticate.</summary>
    public static string MechanismOf(TestKafkaOptions wanted) => PasswordMechanisms.Intersect(SaslOf(wanted).EnabledMechanisms).First();

    public static void WarnOfReplacedSettings(TestKafkaOptions wanted)
    {
        var log = wanted.Loggers.CreateLogger("ActorBroker.Testing");
        foreach (var name in wanted.Configs.Keys)
        {
            if (ReplacedSetting().IsMatch(name))
            {
                HasNoEffect(log, name, "the test cluster chooses its own listener, certificate, node ids and directories");
            }
            else if (wanted.Users.Count == 0 && SaslSetting().IsMatch(name))
            {
                HasNoEffect(log, name, "the cluster has no users; add one with User()");
            }
        }
    }

    [GeneratedRegex(@"(^|\.)sasl\.|connections\.max\.reauth\.ms$|connection\.failed\.authentication\.delay\.ms$")]
    private static partial Regex SaslSetting();

    [GeneratedRegex(@"^((advertised\.)?listeners|listener\.security\.protocol\.map|(node|broker)\.id|log\.dirs?)$|(^|\.)ssl\.")]
    private static partial Regex ReplacedSetting();

    [LoggerMessage(Level = LogLevel.Warning, Message = "the setting {Name} has no effect: {Reason}")]
    private static partial void HasNoEffect(ILogger logger, string name, string reason);
}
