using System.Text.Json.Nodes;
using ActorBroker.Cli.Queues;

namespace ActorBroker.Cli.Declarations;

/// <summary>Plans new and changed entities. A node compares them, and orders them by their forwarding.</summary>
/// <param name="route">The route that declares them, up to the start of a query parameter.</param>
internal sealed class EntityPlanner(ManagementClient client, string route, ApplyPlan plan, CancellationToken cancellation)
{
    public const string Kind = "entity";

    private readonly List<(DeclaredEntity Entity, PlannedChange Change)> steps = [];
    private JsonArray? applied;

    /// <param name="newQueues">The queues that the plan creates first. The node cannot check forwarding to them yet.</param>
    public async Task PlanAsync(List<DeclaredEntity> entities, List<DeclaredEntity> existing, HashSet<string> newQueues)
    {
        var current = existing.ToDictionary(static one => one.QueueName);
        var trials = entities.ConvertAll(static one => one with { Values = one.Values.DeepClone().AsObject() });
        trials.ForEach(trial => Unchecked(trial).ForEach(setting => trial.Settings.Remove(setting)));
        foreach (var (entity, result) in entities.Zip(await SendAsync(trials, isDryRun: true)))
        {
            if ((newQueues.Contains(entity.QueueName) ? "an entry of queues has the same name." : RejectionIn(result)) is { } reason)
            {
                plan.Errors.Add(new(entity.Line, $"{Kind} {entity.Path}: {reason}"));
                continue;
            }

            var old = current.GetValueOrDefault(entity.QueueName);
            var names = old is null
                ? entity.FieldNames
                : $"{result!["detail"]}".Split(", ", StringSplitOptions.RemoveEmptyEntries).Union(Unchecked(entity));
            var fields = names.Select(name =>
                new PlannedField(name, old is null ? null : old.Find(name) ?? "(default)", entity.Find(name)));
            var index = steps.Count;
            var change = new PlannedChange(
                old is null ? PlannedAction.Create : PlannedAction.Update, Kind, entity.Path, _ => RunAsync(index))
            {
                Fields = [.. fields],
            };
            if (old is null || change.Fields.Count > 0)
            {
                steps.Add((entity, change));
                plan.Add(change);
            }
        }

        List<string> Unchecked(DeclaredEntity entity) => [.. from one in entity.Targets where newQueues.Contains(one.Value) select one.Key];
    }

    private static string? RejectionIn(JsonNode? result) => $"{result!["result"]}" == "rejected" ? $"{result["detail"]}" : null;

    /// <summary>The first step applies all entities, and each step reports its own result.</summary>
    private async Task RunAsync(int index)
    {
        if (applied is null)
        {
            steps.ForEach(static step => step.Change.Status = PlannedStatus.Unknown);
            applied = await SendAsync(steps.Select(static step => step.Entity), isDryRun: false);
            foreach (var (step, result) in steps.Zip(applied))
            {
                step.Change.Status = RejectionIn(result) is null ? PlannedStatus.Done : PlannedStatus.Failed;
            }
        }

        if (RejectionIn(applied[index]) is { } reason)
        {
            throw new CommandException(reason);
        }
    }

    private async Task<JsonArray> SendAsync(IEnumerable<DeclaredEntity> entities, bool isDryRun)
    {
        var path = $"{route}progress=true&dry_run={isDryRun}".ToLowerInvariant();
        var body = new JsonArray([.. entities.Select(one => one.Resolve(plan))]);
        return (await client.FollowAsync(path, body, static (_, _) => { }, cancellation))["entities"]!.AsArray();
    }
}
