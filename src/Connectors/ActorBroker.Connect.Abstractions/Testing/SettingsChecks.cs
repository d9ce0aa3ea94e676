using System.Collections.Concurrent;
using System.Text.RegularExpressions;
using Microsoft.Extensions.Logging;
using static ActorBroker.Connect.Testing.ConnectorConformance;

namespace ActorBroker.Connect.Testing;

/// <summary>The conformance checks that sinks and sources share: settings, task plans and secrets.</summary>
internal sealed partial class SettingsChecks<TConnector>(ConnectorConformance kit)
    where TConnector : Connector, new()
{
    // A shorter secret, such as "test", can occur in a plan by chance.
    private const int MinDistinctiveLength = 10;

    private static readonly TimeSpan MaxLoginTime = TimeSpan.FromSeconds(10);

    private readonly OptionsDefinition definition = OptionsDefinition.OfPlugin(typeof(TConnector));

    [GeneratedRegex(@"(^|[._-])(password|passphrase|secret|token|(api|secret|private|secret\.access)[._-]?key)\z", RegexOptions.IgnoreCase)]
    private static partial Regex SecretName { get; }

    private IEnumerable<KeyValuePair<string, string?>> Secrets =>
        kit.Settings.Where(setting => setting.Value is { Length: > 0 } && definition.Find(setting.Key) is { Attribute.Secret: true });

    public async Task CheckSettingsAsync()
    {
        RequireNone(
            definition.Settings.Where(static setting => setting.Attribute.Description.Trim() is "").Select(static setting => setting.Name),
            "Settings have no description");
        using var deadline = new CancellationTokenSource(kit.Timeout);
        await using (var validator = PluginHarness.Create<TConnector>(kit.Settings, kit.Context))
        {
            await validator.ValidateAsync(deadline.Token);
        }

        foreach (var maxTasks in (int[])[1, 3])
        {
            var tasks = (await PlanAsync(maxTasks, deadline.Token)).Assignments.Count;
            Require(tasks <= maxTasks, $"The plan has {tasks} tasks, although tasks.max is {maxTasks}.");
        }
    }

    public async Task CheckSecretsAsync()
    {
        RequireNone(
            from setting in definition.Settings
            where setting.TypeName == "STRING" && setting.AllowedValues is [] && SecretName.IsMatch(setting.Name)
            select setting.Name,
            "Settings need Secret = true");

        using var deadline = new CancellationTokenSource(kit.Timeout);
        var planned = (await PlanAsync(1, deadline.Token)).Assignments.SelectMany(static assignment => assignment.Values).ToList();
        RequireNone(
            from secret in Secrets
            where secret.Value!.Length >= MinDistinctiveLength && planned.Exists(value => value.Contains(secret.Value))
            select secret.Key,
            "The task plan, which is stored and shown, contains secrets");

        foreach (var (name, _) in Secrets)
        {
            // The spaces keep the value from being a host name, to which a connector might connect.
            var mark = $"{Guid.NewGuid():N}";
            var output = await ValidateAsync(new(kit.Settings) { [name] = $"wrong secret {mark}" });
            Require(!output.Contains(mark), $"With a wrong {name}, an error or the log contains its value.");
        }
    }

    private async Task<TaskPlan> PlanAsync(int maxTasks, CancellationToken cancellationToken)
    {
        await using var planner = PluginHarness.Create<TConnector>(kit.Settings, kit.Context);
        return await planner.PlanTasksAsync(maxTasks, cancellationToken)
            .FirstAsync(static plan => plan.Assignments.Count > 0, cancellationToken);
    }

    /// <summary>Returns the log and the error of a validation.</summary>
    private async Task<string> ValidateAsync(Dictionary<string, string?> settings)
    {
        var log = new CollectingLogger();
        using var deadline = new CancellationTokenSource(MaxLoginTime);
        try
        {
            await using var connector =
                PluginHarness.Create<TConnector>(settings, (kit.Context ?? new() { ConnectorSettings = settings }) with { Logger = log });
            await connector.ValidateAsync(deadline.Token);
        }
        catch (Exception error)
        {
            log.Lines.Enqueue(error.ToString());
        }

        return string.Join('\n', log.Lines);
    }

    private sealed class CollectingLogger : ILogger
    {
        public ConcurrentQueue<string> Lines { get; } = [];

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            Lines.Enqueue($"{formatter(state, exception)} {exception}");
    }
}
