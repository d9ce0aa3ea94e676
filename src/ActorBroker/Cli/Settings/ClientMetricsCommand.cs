using System.CommandLine;
using ActorBroker.Cli.Options;
using ActorBroker.Client;

namespace ActorBroker.Cli.Settings;

/// <summary><c>client-metrics</c>, with the options of kafka-client-metrics: what clients tell the brokers of themselves (KIP-714).</summary>
internal sealed class ClientMetricsCommand(CommandContext context)
{
    private readonly ClusterAccess access = new();
    private readonly Option<bool> json = CommonOptions.Json();
    private readonly Option<bool> list = CommonOptions.Flag("--list", "List the names of subscriptions.");
    private readonly Option<bool> describe = CommonOptions.Flag("--describe", "Show subscriptions.");
    private readonly Option<bool> alter = CommonOptions.Flag(
        "--alter", "Create a subscription, or update the given settings of an existing subscription.");
    private readonly Option<bool> delete = CommonOptions.Flag("--delete", "Delete a subscription.");
    private readonly Option<string?> name = CommonOptions.Text("--name", "name", "The subscription.");
    private readonly Option<bool> generateName = CommonOptions.Flag(
        "--generate-name", "With --alter: create a subscription with a generated name.");
    private readonly Option<string?> interval = CommonOptions.Text(
        "--interval", "ms", "The interval at which clients push metrics; empty for the default.");
    private readonly Option<string?> match = CommonOptions.Text(
        "--match",
        "k=regex,…",
        "Select clients by client_id, client_instance_id, client_software_name, client_software_version, client_source_address or "
        + "client_source_port; empty for all clients.");
    private readonly Option<string?> metrics = CommonOptions.Text(
        "--metrics", "prefix,…", "The metric name prefixes to collect; empty for none, * for all.");
    private readonly Option<bool> yes = CommonOptions.Yes();

    public static Command Build(CommandContext context)
    {
        var self = new ClientMetricsCommand(context);
        var command = new Command("client-metrics", "Manage the subscriptions that control which metrics clients push to brokers.")
        {
            self.list, self.describe, self.alter, self.delete, self.name, self.generateName, self.interval, self.match, self.metrics, self.yes, self.access, self.json,
        };
        command.SetAction(self.RunAsync);
        return command;
    }

    private async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellation)
    {
        var action = CommonOptions.Single(arguments, list, describe, alter, delete);
        var given = arguments.GetValue(name);
        var isNew = action == alter && arguments.GetValue(generateName);
        if (isNew ? given is not null : given is null && (action == alter || action == delete))
        {
            throw CommandException.Usage(isNew ? "--name and --generate-name cannot be used together." : "--name is required.");
        }

        await using var admin = access.Admin(arguments);
        if (action == alter)
        {
            await AlterAsync(admin, isNew ? Guid.NewGuid().ToString("N") : given!, arguments, cancellation);
        }
        else if (action == delete)
        {
            await DeleteAsync(admin, given!, arguments, cancellation);
        }
        else
        {
            IReadOnlyList<string> names = given is not null ? [given] : await admin.ListConfigResourcesAsync(ConfigResourceType.ClientMetrics, cancellation);
            if (action == list)
            {
                List(names, arguments);
                return ExitCode.Ok;
            }

            await DescribeAsync(admin, names, arguments, cancellation);
        }

        return ExitCode.Ok;
    }

    private void List(IReadOnlyList<string> names, ParseResult arguments)
    {
        if (arguments.GetValue(json))
        {
            context.Json(names);
            return;
        }

        foreach (var one in names)
        {
            context.Line(one);
        }
    }

    private async Task AlterAsync(KafkaAdmin admin, string subscription, ParseResult arguments, CancellationToken cancellation)
    {
        var intervalMs = arguments.GetValue(interval) is { } text ? UnitOptions.SettingValue("interval.ms", text) : null;
        ConfigChange[] changes =
        [
            .. new[] { ("interval.ms", intervalMs), ("match", arguments.GetValue(match)), ("metrics", arguments.GetValue(metrics)) }
                .Where(static one => one.Item2 is not null)
                .Select(static one => one.Item2!.Length == 0 ? new ConfigChange(one.Item1, ConfigOperation.Delete) : new ConfigChange(one.Item1, ConfigOperation.Set, one.Item2)),
        ];
        if (changes.Length == 0)
        {
            throw CommandException.Usage("--alter needs --interval, --match or --metrics.");
        }

        await ChangeAsync(admin, subscription, changes, cancellation);
        context.Done($"Altered client metrics config for {subscription}.", new { Name = subscription });
    }

    private async Task DeleteAsync(KafkaAdmin admin, string subscription, ParseResult arguments, CancellationToken cancellation)
    {
        await context.ConfirmAsync($"Delete the subscription {subscription}?", arguments.GetValue(yes), cancellation);
        var known = (await admin.DescribeConfigsAsync([Resource(subscription)], cancellation: cancellation)).Single();
        await ChangeAsync(admin, subscription, [.. known.Entries.Where(static one => !one.IsDefault).Select(static one => new ConfigChange(one.Name, ConfigOperation.Delete))], cancellation);
        context.Done($"Deleted client metrics config for {subscription}.", new { Name = subscription });
    }

    private async Task DescribeAsync(KafkaAdmin admin, IReadOnlyList<string> names, ParseResult arguments, CancellationToken cancellation)
    {
        var found = names.Count == 0 ? [] : await admin.DescribeConfigsAsync(names.Select(Resource), cancellation: cancellation);
        foreach (var one in found)
        {
            new OperationResult<ConfigResource>(one.Resource, one.Error, one.Message).ThrowIfFailed();
        }

        if (arguments.GetValue(json))
        {
            context.Json(found.Select(static one => new { one.Resource.Name, Configs = one.Entries.ToDictionary(static entry => entry.Name, static entry => entry.Value) }));
            return;
        }

        foreach (var one in found)
        {
            context.Line($"Client metrics configs for {one.Resource.Name} are:");
            foreach (var entry in one.Entries.OrderBy(static entry => entry.Name, StringComparer.Ordinal))
            {
                context.Line($"  {entry.Name}={entry.Value}");
            }
        }
    }

    private static async Task ChangeAsync(KafkaAdmin admin, string subscription, ConfigChange[] changes, CancellationToken cancellation) =>
        (await admin.AlterConfigsAsync(new Dictionary<ConfigResource, IReadOnlyList<ConfigChange>> { [Resource(subscription)] = changes }, cancellation: cancellation)).Single().ThrowIfFailed();

    private static ConfigResource Resource(string subscription) => new(ConfigResourceType.ClientMetrics, subscription);
}
