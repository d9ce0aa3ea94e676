namespace ActorBroker.Connect.Testing;

/// <summary>Configures plug-ins for tests, with the worker's validation, except that an unknown setting is an error.</summary>
public static class PluginHarness
{
    /// <summary>Creates a connector, transform, predicate or converter.</summary>
    /// <param name="settings">The plug-in's own settings, without the worker's, such as <c>name</c> or <c>topics</c>.</param>
    /// <param name="context">Replaces the default context, for example to use a virtual clock.</param>
    /// <exception cref="PluginSettingsException">A setting is missing, invalid or unknown.</exception>
    public static TPlugin Create<TPlugin>(Dictionary<string, string?> settings, PluginContext? context = null)
        where TPlugin : Plugin, new()
    {
        var plugin = new TPlugin();
        plugin.Initialize(settings, context ?? new PluginContext { ConnectorSettings = settings });
        return plugin;
    }

    internal static async Task<IReadOnlyDictionary<string, string>> PlanOneTaskAsync(
        Func<Connector> create, CancellationToken cancellationToken)
    {
        await using var planner = create();
        var plan = await planner.PlanTasksAsync(1, cancellationToken)
            .FirstAsync(static plan => plan.Assignments.Count > 0, cancellationToken);
        return plan.Assignments.Single();
    }
}
