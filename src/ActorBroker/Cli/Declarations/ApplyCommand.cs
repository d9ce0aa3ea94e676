using System.CommandLine;
using ActorBroker.Cli.Options;
using ActorBroker.Client;

namespace ActorBroker.Cli.Declarations;

/// <summary><c>apply</c>: makes a cluster match a file. See docs/operations/apply.md.</summary>
internal sealed class ApplyCommand(CommandContext context)
{
    private readonly ClusterAccess access = new();
    private readonly Option<string?> url = DeclarationTarget.UrlOption();
    private readonly Option<bool> json = CommonOptions.Json();
    private readonly Option<bool> yes = CommonOptions.Yes();
    private readonly Option<bool> dryRun = CommonOptions.Flag("--dry-run", "Validate the file and show the changes without making them.");
    private readonly Option<bool> prune = CommonOptions.Flag(
        "--prune",
        $"Also delete undeclared objects of the file's kinds. A YAML file must end with \"{DeclarationSource.EndMarker}\".");
    private readonly Option<string?> file = new("--file", "-f")
    {
        Description = "The YAML or JSON file, or - for standard input.", HelpName = "file",
    };

    public static Command Build(CommandContext context)
    {
        var self = new ApplyCommand(context);
        var command = new Command(
            "apply", "Create and update the topics, queues, users, schemas, connectors, SQL and other objects that a file declares.")
        {
            self.file, self.dryRun, self.prune, self.yes, self.url, self.access, self.json,
        };
        command.SetAction(self.RunAsync);
        return command;
    }

    private static async Task PlanAsync(DeclaredCluster declared, DeclarationTarget target, ApplyPlan plan, CancellationToken cancellation)
    {
        var managed = new Lazy<Task<ManagedTopics>>(async () =>
        {
            var found = await ManagedTopics.ReadAsync(target, forPruning: true, plan.Warnings.Add, cancellation);
            await found.AddUsedAsync(target, declared, plan.Warnings.Add, cancellation);
            return await found.WithConnectorsAsync(target, declared.Connectors ?? [], cancellation);
        });
        await PlanKindAsync(
            "topics", declared.Topics, topics => new DeclaredTopicPlanner(target, plan, cancellation).PlanAsync(topics, managed));
        await PlanKindAsync("users", declared.Users, new UserPlanner(target, plan, cancellation).PlanAsync);
        await PlanKindAsync("acls", declared.Acls, new AclPlanner(target, plan, cancellation).PlanAsync);
        await PlanKindAsync("quotas", declared.Quotas, new QuotaPlanner(target, plan, cancellation).PlanAsync);
        await PlanKindAsync("schemas", declared.Schemas, async subjects =>
        {
            if (subjects.Count > 0 || await target.MayHaveStateAsync("registry"))
            {
                await new DeclaredSchemaPlanner(await target.OpenRegistryAsync(), subjects, plan, cancellation)
                    .PlanAsync(managed, new(target, cancellation));
            }
        });
        await PlanQueuesAsync(declared, target, plan, cancellation);
        await PlanKindAsync(
            "mqttRules", declared.MqttRules, rules => new MqttRulePlanner(target.Admin, cancellation).PlanAsync(rules, plan));
        await PlanKindAsync("connectors", declared.Connectors, async connectors =>
        {
            if (connectors.Count > 0 || await target.MayHaveStateAsync("connect"))
            {
                await new ConnectorPlanner(await target.OpenConnectAsync(), plan, cancellation).PlanAsync(connectors);
            }
        });
        await PlanKindAsync("sql", declared.Statements, async statements =>
        {
            if (statements.Count > 0 || await target.MayHaveStateAsync("sql"))
            {
                await new StatementPlanner(await target.OpenSqlAsync(), plan, cancellation).PlanAsync(statements, declared.Topics ?? []);
            }
        });

        Task PlanKindAsync<T>(string kind, List<T>? entries, Func<List<T>, Task> run) =>
            entries is null || (entries is [] && !plan.Prunes) ? Task.CompletedTask : plan.TryAsync(0, kind, () => run(entries));
    }

    private static Task PlanQueuesAsync(
        DeclaredCluster declared, DeclarationTarget target, ApplyPlan plan, CancellationToken cancellation) =>
        plan.TryAsync(0, "queues", async () =>
        {
            var hasEntries = declared.Entities is [_, ..] || declared.EventGrid is [_, ..]
                || declared.Routing.Values.Any(static entries => entries.Count > 0);
            var prunes = plan.Prunes && ((declared.Entities ?? declared.EventGrid) is not null || declared.Routing.Count > 0);
            if (hasEntries || (prunes && await target.MayHaveStateAsync("queues")))
            {
                await new RoutingPlanner(await target.OpenQueuesAsync(), declared, plan, cancellation).PlanAsync();
            }
        });

    private async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellation)
    {
        var (path, isDryRun) = (CommonOptions.Required(arguments, file), arguments.GetValue(dryRun));
        var source = await DeclarationSource.ReadAsync(context, path, cancellation);
        var plan = new ApplyPlan(context, arguments.GetValue(prune));
        var report = new ApplyReport(context, plan, source.Name, isDryRun, arguments.GetValue(json));
        var declared = new DeclarationParser(source, plan.Errors).Parse();
        if (declared is not null && plan.Prunes && !source.IsComplete)
        {
            plan.Errors.Add(new(0, $"--prune requires the last line to be \"{DeclarationSource.EndMarker}\", so that a truncated file "
                + "deletes nothing. Add that line if the file is complete."));
        }

        if (declared is null || plan.Errors.Count > 0)
        {
            report.Write();
            return ExitCode.Usage;
        }

        await using var target =
            await DeclarationTarget.OpenAsync(context, access.Settings(arguments), arguments.GetValue(url), cancellation);
        await PlanAsync(declared, target, plan, cancellation);
        var succeeded = plan.Errors is [];
        if (succeeded && !isDryRun)
        {
            var isSure = arguments.GetValue(yes) || path == DeclarationSource.StandardInput;
            await context.WarnOfLossAsync(isSure, () => PreviewRetentionAsync(plan, target, cancellation), cancellation);
            await ConfirmAsync(plan, path == DeclarationSource.StandardInput, arguments.GetValue(yes), cancellation);
            succeeded = plan.Changes.Exists(static change => change.Kind is "acl" or "user")
                ? await new StoppedObjects(context, target.Admin).WarnAsync(() => plan.RunAsync(cancellation), cancellation)
                : await plan.RunAsync(cancellation);
        }

        report.Write();
        return succeeded ? ExitCode.Ok : ExitCode.Failed;
    }

    /// <summary>Describes the new settings that delete records. The prompt for deletions covers removed settings.</summary>
    private async Task<List<string>> PreviewRetentionAsync(ApplyPlan plan, DeclarationTarget target, CancellationToken cancellation)
    {
        context.EndProgress();
        var preview = new RetentionPreview(target.Admin, DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), cancellation);
        List<string> lines = [];
        foreach (var change in plan.Changes.Where(static change => change is { Kind: "topic", Action: PlannedAction.Update }))
        {
            var settings = change.Fields.Where(static field => field.To is not null)
                .Select(static field => new ConfigChange(field.Name, ConfigOperation.Set, field.To));
            lines.AddRange(await preview.DescribeAsync(ConfigResource.Topic(change.Name), [.. settings]));
        }

        return lines;
    }

    private async Task ConfirmAsync(ApplyPlan plan, bool inputIsFile, bool isSure, CancellationToken cancellation)
    {
        var deletions = plan.Changes.FindAll(static change =>
            change.Action == PlannedAction.Delete || (change.Kind == "topic" && change.Fields.Any(static field => field.To is null)));
        if (deletions is [] || isSure || !(context.InputIsTerminal || (inputIsFile && context.IsTerminal)))
        {
            return;
        }

        context.EndProgress();
        ApplyReport.WriteDiff(context.Error, deletions);
        if (inputIsFile)
        {
            throw CommandException.Usage("cannot ask for confirmation, because the file is on standard input. Add --yes to delete these.");
        }

        await context.ConfirmAsync("Delete these? A deleted topic or queue loses its messages.", isSure: false, cancellation);
    }
}
