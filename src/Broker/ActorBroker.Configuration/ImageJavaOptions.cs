using ActorBroker.Model.Options;
using ActorBroker.Model.Security;

namespace ActorBroker.Configuration;

/// <summary>Reads the variables for Kafka's JVM. The JAAS file and the log level apply. Other security options are errors.</summary>
internal sealed class ImageJavaOptions
{
    private const string BitnamiJaas = "/opt/bitnami/kafka/config/kafka_jaas.conf";
    private const string KerberosOption = "-Djava.security.krb5.conf=";
    private const string Server = "KafkaServer";
    private const string AllJvms = "JAVA_TOOL_OPTIONS";
    private const string LogLevel = "KAFKA_LOG4J_ROOT_LOGLEVEL";

    private readonly ImageEnvironment image;
    private readonly ImageProperties properties;
    private readonly List<(string Variable, string Option)> options = [];

    public ImageJavaOptions(ImageEnvironment image, ImageProperties properties)
    {
        (this.image, this.properties) = (image, properties);
        foreach (var variable in (string[])[AllJvms, "KAFKA_OPTS", "EXTRA_ARGS"])
        {
            options.AddRange(JaasFile.SplitJavaOptions(image.TakeSecret(variable)).Select(option => (variable, option)));
        }

        if (image.IsHost)
        {
            return;
        }

        properties.SetDefault(LogLevel, "log-level", image.Take(LogLevel)?.ToLowerInvariant() switch
        {
            "warn" => "warning",
            "fatal" or "off" => "error",
            "all" or "trace" => "debug",
            var level => level,
        });

        _ = image.Take("KAFKA_VERSION");
        string[] prefixes = ["KAFKA_HEAP_OPTS", "KAFKA_JVM_", "KAFKA_GC_LOG_", "KAFKA_JMX_", "KAFKA_LOG4J_", "KAFKA_TOOLS_LOG4J_"];
        if (prefixes.SelectMany(image.Remaining).ToList() is { Count: > 0 } ignored)
        {
            ignored.ForEach(variable => image.Take(variable));
            image.Warn(string.Join(", ", ignored), "the image has no JVM, so this has no effect. For metrics, set metrics.listener.");
        }
    }

    public void Apply()
    {
        string[] paths = image.IsHost ? [] : [BitnamiJaas, "/bitnami/kafka/config/kafka_jaas.conf"];
        var mounted = Array.Find(paths, path => image.FindFile(path) is not null);
        var jaas = mounted;
        var source = "kafka_jaas.conf";
        foreach (var (variable, option) in options)
        {
            // Only the name is shown, because a value can be a password.
            var name = option.Split('=', ':')[0];
            if (JaasFile.PathIn(option) is { } named)
            {
                // Bitnami's scripts generate that file from the variables, unless one is mounted.
                jaas = named == BitnamiJaas && !image.IsHost ? mounted : named;
                source = variable;
            }
            else if (option.StartsWith(KerberosOption, StringComparison.Ordinal))
            {
                if (!image.Has("KRB5_CONFIG") && option[KerberosOption.Length..] != "/etc/krb5.conf")
                {
                    image.Fail(variable, $"{name} has no effect without a JVM. Set KRB5_CONFIG to the same file.");
                }
            }
            else if (name.Split('.') is ["-Djava", "security", not "egd" and not "debug", ..] or ["-Djavax", "net", "ssl", ..]
                or ["-Djdk", "tls", ..])
            {
                ReportOption(new(variable, $"{name} has no effect without a JVM", "Remove it, and use the ssl properties"));
            }
            else
            {
                image.Warn(variable, $"{name} has no effect without a JVM.");
            }
        }

        if (jaas is not null && image.Read(source, jaas) is { } text)
        {
            try
            {
                AddModules(source, jaas, JaasFile.Parse(text));
            }
            catch (FormatException error)
            {
                image.Fail(source, $"{jaas}: {error.Message}");
            }
        }
    }

    /// <summary>Outside the image, the option may be meant for Kafka's tools, or for every JVM of the machine.</summary>
    private void ReportOption(UnsupportedSecurity option)
    {
        if (image.IsHost && (option.Label == AllJvms || properties.ClientListeners(static one => one.UsesTls() || one.UsesSasl()) is []))
        {
            image.Warn(option.Label, $"{option.Reason}. {option.Advice}.");
        }
        else
        {
            image.Security.Report(option with { WasAccepted = image.IsHost });
        }
    }

    /// <summary>As in Kafka, a listener's property precedes its section, which precedes the section for all listeners.</summary>
    private void AddModules(string variable, string path, List<(string Section, string Module)> modules)
    {
        var sections = modules.ToLookup(static one => one.Section, static one => one.Module, StringComparer.OrdinalIgnoreCase);
        foreach (var listener in properties.ClientListeners(static protocol => protocol.UsesSasl()))
        {
            foreach (var module in sections[sections.Contains($"{listener}.{Server}") ? $"{listener}.{Server}" : Server])
            {
                var type = JaasEntry.Parse(module).Module;
                var mechanism = type switch
                {
                    "org.apache.kafka.common.security.plain.PlainLoginModule" => "plain",
                    "com.sun.security.auth.module.Krb5LoginModule" => "gssapi",
                    "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule" => "oauthbearer",
                    "org.apache.kafka.common.security.scram.ScramLoginModule" => "scram",
                    _ => null,
                };
                if (mechanism is null)
                {
                    var key = new UnsupportedSecurity(
                        $"{variable}: {path}", $"the login module {type} cannot be loaded", "Use PLAIN, SCRAM, OAUTHBEARER or GSSAPI");
                    image.Security.Report(key with { WasAccepted = image.IsHost });
                    return;
                }

                if (mechanism is not "scram")
                {
                    properties.SetDefault(variable, $"{ListenerKeys.KafkaPrefix}{listener}.{mechanism}.sasl.jaas.config", module);
                }
            }
        }
    }
}
