using System.CommandLine;
using ActorBroker.Cli.Options;
using ActorBroker.Client;
using ActorBroker.Protocol;

namespace ActorBroker.Cli.Groups;

/// <summary>Deletes a stream processing application's state and rewinds its input. The group remains, so it can be repeated.</summary>
internal sealed class ApplicationReset(CommandContext context, KafkaAdmin admin, OffsetResetOptions options, ParseResult arguments)
{
    private static readonly string[] InternalSuffixes =
        ["-changelog", "-repartition", "-subscription-registration-topic", "-subscription-response-topic"];

    private readonly OffsetMoves moves = new(admin);

    public async Task<int> RunAsync(string id, string[] namedTopics, bool json, bool isSure, CancellationToken cancellation)
    {
        Option[] unsupported = [options.FromFile, options.Export, options.AllTopics];
        if (Array.Find(unsupported, option => arguments.GetResult(option) is { Implicit: false }) is { } given)
        {
            throw CommandException.Usage($"{given.Name} does not apply to --reset-application.");
        }

        var offsetReset = new OffsetReset(context, admin, options, arguments);
        var (target, execute) = (offsetReset.Target(options.ToEarliest), offsetReset.ShouldExecute());
        var group = await DescribeStoppedAsync(id, cancellation);
        var existing = (await admin.ListTopicsAsync(cancellation: cancellation)).Select(static topic => topic.Name).ToList();
        var internalTopics = SelectInternalTopics(group, existing, namedTopics);
        var current = await admin.ListGroupOffsetsAsync(id, cancellation: cancellation);
        var committed = current.Select(static row => row.Partition).ToList();
        if (group.State == GroupDescription.Dead && committed.Count + internalTopics.Count == 0)
        {
            throw new CommandException($"application '{id}' does not exist. `streams-groups list` shows the applications.");
        }

        var inputs = options.Topics(arguments) is [_, ..] selected
            ? selected
            : SourcesOf(group).Concat(committed.Select(static partition => partition.Topic)).Intersect(existing).ToArray();
        var partitions = await OffsetReset.PartitionsAsync(admin, inputs, cancellation);
        var plan = await moves.PlanAsync(group, [.. partitions.Where(row => !internalTopics.Contains(row.Topic))], target, cancellation);
        if (execute)
        {
            await context.WarnOfLossAsync(isSure, async () => internalTopics is [] ? [] :
            [
                $"This deletes the application's state in {string.Join(", ", internalTopics)}.",
                .. await new DeletionPreview(admin, cancellation).OfTopicsAsync(internalTopics),
            ], cancellation);

            // Every input's metadata holds the task's stream time. If any survived, the replayed records would be dropped as late.
            var offsets = plan.ToDictionary(static move => move.Partition, static move => move.To);
            var remaining = existing.Except(internalTopics).ToHashSet();
            foreach (var row in current.Where(row => row.Offset >= 0 && remaining.Contains(row.Partition.Topic)))
            {
                offsets.TryAdd(row.Partition, row.Offset);
            }

            // The offsets come first: if an instance has started meanwhile, the coordinator rejects them and the state survives.
            if (offsets.Count > 0)
            {
                Check("reset", await moves.ApplyAsync(group, offsets, cancellation));
            }

            if (committed.FindAll(partition => internalTopics.Contains(partition.Topic)) is [_, ..] obsolete)
            {
                Check("delete the offset of", await admin.DeleteGroupOffsetsAsync(id, obsolete, cancellation));
            }

            if (internalTopics.Count > 0)
            {
                Check("delete", await admin.DeleteTopicsAsync(internalTopics, cancellation));
            }
        }

        Print(id, plan, internalTopics, execute, json);
        return ExitCode.Ok;
    }

    private static IEnumerable<string> SourcesOf(GroupDescription group) =>
        group.Subtopologies.SelectMany(static part => part.SourceTopics);

    private static bool LooksInternal(string topic) => InternalSuffixes.Any(suffix => topic.EndsWith(suffix, StringComparison.Ordinal))
        || topic.Contains("-KTABLE-FK-JOIN-SUBSCRIPTION-", StringComparison.Ordinal);

    private static void Check<T>(string action, IReadOnlyList<OperationResult<T>> results)
    {
        if (results.Where(static result => !result.Succeeded).ToList() is [var failed, ..])
        {
            throw new CommandException($"cannot {action} {failed.Item}: {(failed.Message ?? failed.Error.Message()).TrimEnd('.')}. "
                + "The reset is incomplete. Repeat it before you start the application.");
        }
    }

    private async Task<GroupDescription> DescribeStoppedAsync(string id, CancellationToken cancellation)
    {
        var group = (await admin.DescribeGroupsAsync([id], cancellation)).Single();
        KafkaException.ThrowIf(group.Error, $"group '{id}'");
        if (group.Type is not ("streams" or "classic"))
        {
            throw new CommandException($"'{id}' is a {group.Type} group. Use `groups reset-offsets` for it.");
        }

        return group.Members.Count == 0 ? group : throw new CommandException(
            $"application '{id}' has active members. Stop all instances, and wait for the sessions of those that did not leave to expire.");
    }

    /// <summary>A name alone does not prove ownership: shop-eu-counts-changelog may belong to shop or to shop-eu.</summary>
    private List<string> SelectInternalTopics(GroupDescription group, List<string> existing, string[] named)
    {
        // Kafka Streams can use a table's source topic as its changelog.
        bool MayDelete(string topic) =>
            topic.StartsWith($"{group.GroupId}-", StringComparison.Ordinal) && !SourcesOf(group).Contains(topic);

        if (Array.Find(named, topic => !MayDelete(topic) || !LooksInternal(topic)) is { } foreign)
        {
            throw CommandException.Usage($"'{foreign}' is not the name of a changelog or repartition topic of '{group.GroupId}'.");
        }

        if (named.Except(existing).FirstOrDefault() is { } missing)
        {
            throw new CommandException($"topic '{missing}' does not exist. Correct or remove its --internal-topic option.");
        }

        var candidates = existing.Where(MayDelete).Order(StringComparer.Ordinal).ToList();
        var declared = group.Subtopologies.SelectMany(static part => part.RepartitionTopics.Concat(part.ChangelogTopics));
        var selected = candidates.Intersect(declared.Concat(named)).ToList();
        if (string.Join(", ", candidates.Except(selected).Where(LooksInternal)) is [_, ..] others)
        {
            var advice = $"Add --internal-topic for each of these that belongs to the application: {others}";
            if (group.Subtopologies.Count == 0 && named is [])
            {
                throw new CommandException($"group '{group.GroupId}' has no topology that lists its internal topics. {advice}");
            }

            context.Error.WriteLine($"WARN: Topics that the group's topology does not list are not deleted. {advice}");
        }

        return selected;
    }

    private void Print(string id, IReadOnlyList<OffsetMove> plan, List<string> internalTopics, bool executed, bool json)
    {
        var offsets = plan.Select(static move => new { move.Partition.Topic, move.Partition.Partition, NewOffset = move.To });
        if (json)
        {
            context.Json(new { Group = id, Executed = executed, Offsets = offsets, InternalTopics = internalTopics });
            return;
        }

        context.Table(
            ["TOPIC", "#PARTITION", "#NEW-OFFSET"],
            offsets.Select(static row => (string[])[row.Topic, $"{row.Partition}", $"{row.NewOffset}"]));
        internalTopics.ForEach(topic => context.Line($"{(executed ? "Deleted" : "Would delete")} internal topic {topic}."));
    }
}
