using System.CommandLine;
using ActorBroker.Cli.Options;
using ActorBroker.Configuration;
using ActorBroker.Diagnosis;
using ActorBroker.Model.Options;
using ActorBroker.Network.Tls;

namespace ActorBroker.Cli.Settings;

/// <summary><c>configs check</c>: loads settings as a node would, without starting one.</summary>
internal sealed class SettingsCheck(CommandContext context, NodeDirectories node)
{
    private readonly Option<bool> flag = CommonOptions.Flag(
        "--check", "Check a node's files and variables without starting it. The command fails if it finds an error.");
    private readonly Option<bool> strict = CommonOptions.Flag("--strict", "With --check: also fail on a warning.");
    private readonly Option<string[]> sets = CommonOptions.Texts("--set", "key=value", "With --check: a setting, as for start.");

    public Option<bool> Flag => flag;

    public void AddTo(Command command)
    {
        command.Add(flag);
        command.Add(strict);
        command.Add(sets);
    }

    public int Run(ParseResult arguments, bool isJson)
    {
        var (errors, warnings) = Check(SourcesOf(arguments));
        var isValid = errors.Count == 0 && (warnings.Count == 0 || !arguments.GetValue(strict));
        if (isJson)
        {
            context.Json(new { Valid = isValid, Errors = errors, Warnings = warnings });
        }
        else
        {
            foreach (var line in errors.Select(static one => $"ERROR    {one}").Concat(warnings.Select(static one => $"WARNING  {one}")))
            {
                context.Line(line);
            }

            context.Line($"{errors.Count} error(s), {warnings.Count} warning(s).");
        }

        return isValid ? ExitCode.Ok : ExitCode.Failed;
    }

    private static (IReadOnlyList<string> Errors, IReadOnlyList<string> Warnings) Check(SettingSources sources)
    {
        try
        {
            // This machine's memory, disks and limits say nothing about the node's.
            var loaded = OptionsLoader.Load(sources);
            loaded = loaded.Options.Limits.MemoryBytes > 0 ? MemoryDefaults.Apply(loaded) : loaded;
            var findings = NodeChecks.Of(loaded.Options, maxOpenFiles: null, freeBytes: static _ => null);
            return (CheckStores(loaded.Options), [.. loaded.Warnings, .. findings.Select(static one => $"{one.What}. {one.Advice}.")]);
        }
        catch (OptionsException error)
        {
            return (error.Problems, error.Warnings);
        }
    }

    private static List<string> CheckStores(BrokerOptions options)
    {
        (string Prefix, TlsOptions? Tls)[] users =
        [
            .. options.Listeners.Select(static listener => ("", listener.Tls)),
            ("", options.Console.Tls), ("", options.Amqp.Tls), ("", options.Mqtt.Tls), ("actorbroker.cluster.tls: ", options.Cluster.Tls),
        ];
        List<string> errors = [];
        foreach (var (prefix, tls) in users)
        {
            try
            {
                if (tls is { KeyStore.IsGiven: true })
                {
                    CertificateStores.LoadKeys(tls.KeyStore).Certificate.Dispose();
                }

                if (tls is { TrustStore.IsGiven: true })
                {
                    CertificateStores.LoadTrusted(tls.TrustStore);
                }
            }
            catch (TlsSettingsException error)
            {
                errors.Add(prefix + error.Message);
            }
        }

        return [.. errors.Distinct()];
    }

    /// <summary>A file is Kafka's if its name ends with .properties, as for <c>start</c>.</summary>
    private SettingSources SourcesOf(ParseResult arguments)
    {
        var sources = node.Sources(arguments);
        var files = sources.ConfigFiles.ToLookup(static file => file.EndsWith(".properties", StringComparison.OrdinalIgnoreCase));
        string[] properties = [.. files[true].Append(sources.PropertiesFile).OfType<string>()];
        return properties.Length > 1 ? throw CommandException.Usage("a node reads only one properties file.") : sources with
        {
            ConfigFiles = [.. files[false]],
            PropertiesFile = properties.FirstOrDefault(),
            Sets = arguments.GetRequiredValue(sets),
            ChecksAllRoles = true,
        };
    }
}
