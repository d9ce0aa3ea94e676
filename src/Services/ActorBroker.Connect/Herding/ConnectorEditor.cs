using System.Reflection;
using ActorBroker.Connect.Runtime;
using ActorBroker.Connect.Security;
using ActorBroker.Connect.State;

namespace ActorBroker.Connect.Herding;

/// <summary>Validates and stores the settings that a user submits.</summary>
internal sealed class ConnectorEditor(ConnectWorker worker, ConnectorOwner owner, CancellationToken cancellation)
{
    public const string ValidationHint =
        "\nYou can also find the above list of errors at the endpoint `/connector-plugins/{connectorType}/config/validate`";

    private const int MaxNameLength = 200;
    private const string ClassSetting = "connector.class";

    public static ServiceException BadRequest(string message) => new(400, "BAD_INPUT", message);

    /// <summary>Restores the masked secrets in the settings, and checks them. The errors contain no secrets.</summary>
    /// <exception cref="ServiceException">The connector's class is missing or unknown (400).</exception>
    public Task<ConnectorCheck> ValidateAsync(Dictionary<string, string> settings, StoredConnector? existing) =>
        new TaskThreads("validation").RunAsync(() => CheckAsync(settings, existing)).WaitAsync(cancellation);

    /// <summary>Returns the warnings about a stored connector's settings, without connecting to anything.</summary>
    public Task<IReadOnlyList<PluginSettingError>> FindWarningsAsync(StoredConnector connector) =>
        new TaskThreads("validation").RunAsync<IReadOnlyList<PluginSettingError>>(async () =>
        {
            var setup = new PreparedConnector(worker, new(connector.Name) { Settings = connector.Settings, Owner = connector.Owner }).Setup;
            try
            {
                var report = await worker.Runtime.ValidateAsync(setup.Context).ConfigureAwait(true);
                return [.. report.Warnings.Select(warning => warning with { Message = setup.Redact(warning.Message) })];
            }
            catch (Exception error)
            {
                throw BadRequest(setup.Redact(error.Message));
            }
        }).WaitAsync(cancellation);

    public Task<(StoredConnector Connector, bool IsNew)> CreateAsync(
        string name, Dictionary<string, string> settings, TargetState? target) =>
        SaveAsync(
            name,
            existing => existing is null ? settings : throw new ServiceException(409, "ALREADY_EXISTS", $"Connector {name} already exists"),
            target);

    /// <param name="edit">Returns the new settings from the stored connector. It is called again after a concurrent change.</param>
    public async Task<(StoredConnector Connector, bool IsNew)> SaveAsync(
        string name, Func<StoredConnector?, Dictionary<string, string>> edit, TargetState? target = null)
    {
        while (true)
        {
            var existing = (await worker.Store.ReadAsync(cancellation).ConfigureAwait(false)).Find(name);
            var settings = new Dictionary<string, string>(edit(existing));
            if (!settings.TryAdd("name", name) && settings["name"] != name)
            {
                throw BadRequest($"Connector name configuration ({settings["name"]}) doesn't match connector name in the URL ({name})");
            }

            if ((await ValidateAsync(settings, existing).ConfigureAwait(false)).Errors is [_, ..] errors)
            {
                throw BadRequest(Describe(errors));
            }

            var isCurrent = false;
            await worker.Store.WriteAsync(
                state =>
                {
                    isCurrent = state.Find(name)?.Version == existing?.Version;
                    return isCurrent ? Decide(state, name, settings, target) : [];
                },
                cancellation).ConfigureAwait(false);
            if (isCurrent)
            {
                return ((existing ?? new(name)) with { Settings = settings }, existing is null);
            }
        }
    }

    private static string Describe(IReadOnlyList<PluginSettingError> errors)
    {
        var lines = errors.Select(static error =>
            error.Message.Contains(error.Setting, StringComparison.Ordinal) ? error.Message : $"{error.Setting}: {error.Message}");
        return $"Connector configuration is invalid and contains the following {errors.Count} error(s):\n{string.Join('\n', lines)}"
            + ValidationHint;
    }

    private static IEnumerable<PluginSettingError> FindObsolete(ConnectorCheck report, Dictionary<string, string> settings) =>
        from setting in report.Settings
        where !string.IsNullOrWhiteSpace(settings.GetValueOrDefault(setting.Name))
        from obsolete in setting.Definition.Property.GetCustomAttributes<ObsoleteSettingAttribute>()
        select new PluginSettingError(setting.Name, $"{setting.Name} is obsolete. {obsolete.Advice}");

    private ConfigRecord[] Decide(ConfigState state, string name, Dictionary<string, string> settings, TargetState? target)
    {
        var record = ConfigRecord.Connector(name, settings, owner);
        if (state.Find(name) is { } existing)
        {
            // Deployment tools send the same settings repeatedly, and that must not restart the tasks.
            var isSameOwner = existing.Owner?.Principal == owner.Principal && existing.Owner.Groups.Equals(owner.Groups);
            return isSameOwner && existing.DecryptionError is null && StoredConnector.AreEqual(existing.Settings, settings) ? [] : [record];
        }

        if (state.Connectors.Count() >= worker.Host.Options.MaxTasks)
        {
            throw BadRequest($"The cluster already has {worker.Host.Options.MaxTasks} connectors (connect.max-tasks).");
        }

        return target is null && state.TargetOf(name) == TargetState.Started
            ? [record]
            : [ConfigRecord.Target(name, target ?? TargetState.Started), record];
    }

    /// <summary>The awaits keep their context, so that the plug-ins' code stays off the shared thread pool.</summary>
    private async Task<ConnectorCheck> CheckAsync(Dictionary<string, string> settings, StoredConnector? existing)
    {
        var name = settings.GetValueOrDefault("name", "");
        if (!settings.ContainsKey(ClassSetting))
        {
            throw BadRequest($"Connector config contains no connector type. Set {ClassSetting}.");
        }

        var errors = new SecretSettings(worker.Catalog, (existing ?? new(name)).Settings).Restore(settings);
        var prepared = new PreparedConnector(worker, new(name) { Settings = settings, Owner = owner });
        errors.AddRange(prepared.Resolved.Errors);
        if (string.IsNullOrWhiteSpace(name))
        {
            errors.Add(new("name", "The connector needs a name."));
        }
        else if (existing is null && (name is "." or ".." or { Length: > MaxNameLength } || name.Contains('/') || name.Any(char.IsControl)))
        {
            errors.Add(new("name", $"The name must not be a path, contain control characters or exceed {MaxNameLength} characters."));
        }

        if (prepared.MaxTasks > worker.Host.Options.MaxTasks)
        {
            errors.Add(new("tasks.max", $"tasks.max must be at most {worker.Host.Options.MaxTasks} (connect.max-tasks)."));
        }

        ConnectorCheck report;
        try
        {
            report = await worker.Runtime.ValidateAsync(prepared.Setup.Context).ConfigureAwait(true);
        }
        catch (Exception error)
        {
            throw BadRequest(prepared.Setup.Redact(error.Message));
        }

        errors.AddRange(FindObsolete(report, settings));
        var found = errors.Count + report.Errors.Count > 0 ? report.Errors : await ProbeAsync(prepared.Setup.Context).ConfigureAwait(true);
        var further = found.Where(error => !errors.Exists(known => known.Setting == error.Setting)).Select(Redact);
        return report with { Errors = [.. errors, .. further], Warnings = [.. report.Warnings.Select(Redact)] };

        PluginSettingError Redact(PluginSettingError error) => error with { Message = prepared.Setup.Redact(error.Message) };
    }

    /// <summary>Lets the connector check its settings against the external system.</summary>
    private async Task<IReadOnlyList<PluginSettingError>> ProbeAsync(PluginContext context)
    {
        try
        {
            await using var connector = worker.Runtime.CreateConnector(context);
            await connector.ValidateAsync(cancellation).ConfigureAwait(true);
            return [];
        }
        catch (Exception error)
        {
            cancellation.ThrowIfCancellationRequested();
            return (error as PluginSettingsException)?.Errors ?? [new(ClassSetting, $"The connector's validation failed: {error.Message}")];
        }
    }
}
