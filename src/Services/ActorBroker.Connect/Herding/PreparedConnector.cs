using System.Globalization;
using ActorBroker.Connect.Plugins;
using ActorBroker.Connect.Runtime;
using ActorBroker.Connect.Security;
using ActorBroker.Connect.State;

namespace ActorBroker.Connect.Herding;

/// <summary>A connector with its placeholders resolved, and with the identity and the limits under which it runs.</summary>
internal sealed class PreparedConnector
{
    public const string AssignmentPrefix = "task.assignment.";

    private readonly StoredConnector stored;

    public PreparedConnector(ConnectWorker worker, StoredConnector stored)
    {
        this.stored = stored.DecryptionError is { } error ? throw new PluginSettingsException("name", error) : stored;
        var host = worker.Host;
        var isTrusted = host.IsStandalone && stored.Owner == WorkerHost.Operator;
        Resolved = host.Providers.Resolve(stored.Settings, isTrusted);
        IReadOnlyDictionary<string, string>[] sources = [Resolved.Values!, host.Options.Defaults, host.Access.Properties];
        var secrets = sources.SelectMany(settings => new SecretSettings(worker.Catalog, settings).Secrets);
        var redactor = new SecretRedactor(secrets.Concat(Resolved.Placeholders.Values), Resolved.Placeholders);
        var context = new PluginContext
        {
            ConnectorName = stored.Name,
            ConnectorSettings = Resolved.Values,
            Logger = redactor.Wrap(stored.Version < 0 ? worker.Logger : worker.Loggers.Get($"{WorkerLoggers.Category}.{stored.Name}")),
            AllowsAmbientCredentials = isTrusted || host.Options.AmbientCredentials,
            AllowsStandardStreams = host.IsStandalone,
            ReadServicesVersion = host.ReadServicesVersion,
            PathResolver = path =>
            {
                var real = host.Files.Resolve(path, isTrusted);
                if (stored.Version >= 0)
                {
                    host.Files.CreateRootOf(real); // Validation creates nothing.
                }

                return real;
            },
            Time = host.Time,
            Services = host.ServicesOf(stored.Owner),
            ConverterFactory = (name, settings, outer) =>
                worker.Catalog.Resolve(PluginKind.Converter, name, "").Create<RecordConverter>(settings, outer),
        };
        Setup = new ConnectorSetup(context, host.AccessOf(stored.Owner)) { Redact = redactor.Redact };
    }

    public ResolvedSettings Resolved { get; }

    public ConnectorSetup Setup { get; }

    public int MaxTasks => int.TryParse(Setting("tasks.max"), CultureInfo.InvariantCulture, out var count) ? count : 1;

    public string? Setting(string name) => Resolved.Values.GetValueOrDefault(name)?.Trim();

    /// <exception cref="PluginSettingsException">A placeholder cannot be resolved.</exception>
    public PreparedConnector RequireResolved() => Resolved.Errors is [] ? this : throw new PluginSettingsException(Resolved.Errors);

    /// <summary>Returns a task's settings for the config topic, with resolved values turned back into placeholders.</summary>
    public IReadOnlyDictionary<string, string> StoreTask(string connectorClass, IReadOnlyDictionary<string, string> assignment)
    {
        const string Suffix = "Connector";
        var stem = connectorClass.EndsWith(Suffix, StringComparison.Ordinal) ? connectorClass[..^Suffix.Length] : connectorClass;
        var task = new Dictionary<string, string>(stored.Settings) { ["task.class"] = stem + "Task" };
        var reverse = new SecretRedactor([], Resolved.Placeholders);
        foreach (var (name, value) in assignment)
        {
            task[AssignmentPrefix + name] = reverse.Redact(value);
        }

        return task;
    }

    public Dictionary<string, string> AssignmentOf(int task) => stored.Tasks[task]
        .Where(static setting => setting.Key.StartsWith(AssignmentPrefix, StringComparison.Ordinal))
        .ToDictionary(
            static setting => setting.Key[AssignmentPrefix.Length..],
            setting => Resolved.Placeholders.Aggregate(setting.Value, static (text, known) => text.Replace(known.Key, known.Value.Trim())));
}
