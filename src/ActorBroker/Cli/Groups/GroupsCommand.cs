using System.CommandLine;
using System.Globalization;
using ActorBroker.Cli.Options;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Model.Options;
using ActorBroker.Protocol;

namespace ActorBroker.Cli.Groups;

/// <summary><c>groups</c>, with the options of kafka-consumer-groups, for groups of all types.</summary>
internal sealed class GroupsCommand(CommandContext context, string? onlyType)
{
    /// <summary>The protocol's name for share groups.</summary>
    internal const string ShareType = "share";

    private const string StreamsType = "streams";

    private readonly ClusterAccess access = new();
    private readonly Option<bool> json = CommonOptions.Json();
    private readonly Option<bool> list = CommonOptions.Flag("--list", "List groups.");
    private readonly Option<bool> describe = CommonOptions.Flag("--describe", "Show offsets, lag, members or state of groups.");
    private readonly Option<bool> delete = CommonOptions.Flag("--delete", "Delete groups that have no active members.");
    private readonly Option<bool> deleteOffsets = CommonOptions.Flag(
        "--delete-offsets", "Delete a group's committed offsets for the given topics.");
    private readonly Option<bool> resetOffsets = CommonOptions.Flag(
        "--reset-offsets", "Reset the offsets of a group. It must have no active members, unless --live is given.");
    private readonly Option<bool> resetApplication = CommonOptions.Flag(
        "--reset-application",
        "Delete a stopped application's internal topics and reset its input offsets, by default to the earliest. Needs --execute.");
    private readonly Option<string[]> internalTopics = CommonOptions.Texts(
        "--internal-topic", "topic", "With --reset-application: also delete this topic, which the group's topology does not list.");
    private readonly Option<string[]> groups = CommonOptions.Texts("--group", "group", "The group.");
    private readonly Option<bool> allGroups = CommonOptions.Flag("--all-groups", "All groups.");
    private readonly Option<bool> members = CommonOptions.Flag("--members", "With --describe: show the members.");
    private readonly Option<bool> offsets = CommonOptions.Flag(
        "--offsets", "With --describe: show offsets and lag. This is the default view.");
    private readonly Option<bool> verbose = CommonOptions.Flag("--verbose", "With --describe: the lag's age and cause, as on a terminal. "
        + "With --members: the assigned partitions, or tasks. With --state: type and epochs.");
    private readonly Option<bool> topology = CommonOptions.Flag("--topology", "With --describe: show the processors of a streams group.");
    private readonly Option<bool> why = CommonOptions.Flag(
        "--why", "With --describe: show which members are blocking the group, which are waiting, and the recent rebalances.");
    private readonly Option<string?> state = new("--state")
    {
        Description = "With --list: show each group's state, optionally filtered by these states. With --describe: show the state, "
            + "coordinator and assignment strategy.",
        HelpName = "states",
        Arity = ArgumentArity.ZeroOrOne,
    };

    private readonly Option<string?> type = new("--type", "--group-type")
    {
        Description = "With --list: show each group's type, optionally filtered by these types: classic, consumer, share, streams.",
        HelpName = "types",
        Arity = ArgumentArity.ZeroOrOne,
    };

    private readonly NodeDirectories node = new();
    private readonly OffsetResetOptions reset = new();
    private readonly SteeringOptions steering = new();
    private readonly Option<long?> timeout = CommonOptions.LongNumber(
        "--timeout", "ms", "The timeout for each operation, including retries. Default: 30000.").AsDuration();
    private readonly Option<bool> yes = CommonOptions.Yes();

    public static Command Build(CommandContext context) => Build(
        context, null, new Command("groups", "List, describe, pause and delete groups of any type, and move their offsets."));

    /// <summary>As kafka-share-groups.</summary>
    public static Command BuildForShareGroups(CommandContext context) => Build(
        context, ShareType, new Command("share-groups", "List, describe and delete share groups, and reset their offsets."));

    /// <summary>As kafka-streams-groups.</summary>
    public static Command BuildForStreamsGroups(CommandContext context) => Build(
        context, StreamsType,
        new Command("streams-groups", "List, describe and delete streams groups, and reset offsets or applications."));

    private static Command Build(CommandContext context, string? onlyType, Command command)
    {
        var self = new GroupsCommand(context, onlyType);
        Option[] options =
        [
            self.list, self.describe, self.delete, self.deleteOffsets, self.resetOffsets, self.groups, self.allGroups,
            self.members, self.offsets, self.state, .. onlyType is null ? [self.type] : Array.Empty<Option>(), self.why, self.verbose, self.timeout, self.yes,
            .. onlyType == ShareType ? Array.Empty<Option>() : [self.topology],
            .. onlyType == StreamsType ? [self.resetApplication, self.internalTopics] : Array.Empty<Option>(),
            .. onlyType == StreamsType ? Array.Empty<Option>() : [self.steering.Pause, self.steering.Resume, self.steering.Wait],
            .. onlyType is null ? [self.steering.Skip, self.steering.Live, self.steering.Through, self.steering.To] : Array.Empty<Option>(),
        ];
        Array.ForEach(options, command.Add);
        command.Add(self.access);
        command.Add(self.json);
        self.node.AddTo(command);
        self.reset.AddTo(command);
        command.SetAction(self.RunAsync);
        return command;
    }

    private async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellation)
    {
        Option<bool>[] others = onlyType switch
        {
            StreamsType => [resetApplication],
            ShareType => [steering.Pause, steering.Resume],
            _ => [steering.Pause, steering.Resume, steering.Skip],
        };
        var action = CommonOptions.Single(arguments, [list, describe, delete, deleteOffsets, resetOffsets, .. others]);
        steering.Check(arguments, action, resetOffsets);
        if (action != resetApplication && arguments.GetResult(internalTopics) is { Implicit: false })
        {
            throw CommandException.Usage("--internal-topic needs --reset-application.");
        }

        var isTopology = arguments.GetResult(topology) is { Implicit: false } && arguments.GetValue(topology);
        Option[] otherViews = [members, offsets, state, why];
        if (isTopology && (action != describe || otherViews.Any(view => arguments.GetResult(view) is { Implicit: false })))
        {
            throw CommandException.Usage("--topology needs --describe, without --members, --offsets, --state or --why.");
        }

        await using var admin = new KafkaAdmin(access.Settings(arguments).With("default.api.timeout.ms", arguments.GetValue(timeout)).Admin(), inTurn: true);
        if (action == list)
        {
            await ListAsync(admin, arguments, cancellation);
            return ExitCode.Ok;
        }

        if (action == resetApplication)
        {
            return arguments.GetRequiredValue(groups) is [var id] && !arguments.GetValue(allGroups)
                ? await new ApplicationReset(context, admin, reset, arguments)
                    .RunAsync(
                        id, arguments.GetRequiredValue(internalTopics), arguments.GetValue(json), arguments.GetValue(yes), cancellation)
                : throw CommandException.Usage("--reset-application needs exactly one --group.");
        }

        var run = new SteeringRun(context, admin, steering, arguments);
        if (others.Contains(action) || steering.IsLive(arguments))
        {
            var id = arguments.GetRequiredValue(groups) is [var only] && !arguments.GetValue(allGroups)
                ? only
                : throw CommandException.Usage($"{(action == resetOffsets ? steering.Live : action).Name} needs exactly one --group.");
            var (topics, isSure) = (reset.Topics(arguments), arguments.GetValue(yes));
            return action == steering.Pause ? await run.PauseAsync(id, topics, cancellation)
                : action == steering.Resume ? await run.ResumeAsync(id, topics, cancellation)
                : action == steering.Skip ? await run.SkipAsync(id, topics, arguments.GetValue(reset.DryRun), isSure, cancellation)
                : await new OffsetReset(context, admin, reset, arguments)
                    .RunLiveAsync(id, run, arguments.GetValue(json), isSure, cancellation);
        }

        var ids = await IdsAsync(admin, arguments, isTopology ? StreamsType : onlyType, cancellation);
        if (isTopology)
        {
            return await new TopologyPrinter(context, admin).RunAsync(ids, arguments.GetValue(json), cancellation);
        }

        if (action == resetOffsets)
        {
            return await new OffsetReset(context, admin, reset, arguments)
                .RunAsync(ids, onlyType == ShareType, arguments.GetValue(json), arguments.GetValue(yes), cancellation);
        }

        if (action == describe)
        {
            return await DescribeAsync(admin, arguments, ids, cancellation);
        }

        return action == delete ? await DeleteAsync(admin, ids, arguments.GetValue(yes), cancellation) : await DeleteOffsetsAsync(admin, arguments, ids, cancellation);
    }

    private async Task<string[]> IdsAsync(KafkaAdmin admin, ParseResult arguments, string? ofType, CancellationToken cancellation)
    {
        var named = arguments.GetRequiredValue(groups);
        if (arguments.GetValue(allGroups) == named.Length > 0)
        {
            throw CommandException.Usage("either --group or --all-groups is required.");
        }

        return named.Length > 0 ? named : [.. (await admin.ListGroupsAsync(types: ofType is null ? null : [ofType],
            cancellation: cancellation)).Select(group => group.GroupId)];
    }

    private async Task ListAsync(KafkaAdmin admin, ParseResult arguments, CancellationToken cancellation)
    {
        var found = await admin.ListGroupsAsync(Names(arguments, state), onlyType is null ? Names(arguments, type) : [onlyType], cancellation);
        if (arguments.GetValue(json))
        {
            context.Json(found.Select(group => new { Group = group.GroupId, group.ProtocolType, group.State, group.Type }));
        }
        else if (onlyType is null && arguments.GetResult(type) is not null)
        {
            var withState = arguments.GetResult(state) is not null;
            context.Table(["GROUP", "TYPE", .. withState ? ["STATE"] : Array.Empty<string>()], found.Select(group => (string[])[group.GroupId, group.Type, .. withState ? [group.State] : Array.Empty<string>()]));
        }
        else if (arguments.GetResult(state) is not null)
        {
            context.Table(["GROUP", "STATE"], found.Select(group => (string[])[group.GroupId, group.State]));
        }
        else
        {
            foreach (var group in found)
            {
                context.Line(group.GroupId);
            }
        }
    }

    private static string[]? Names(ParseResult arguments, Option<string?> option) =>
        (arguments.GetValue(option) ?? "").Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries) is { Length: > 0 } names ? names : null;

    private async Task<int> DescribeAsync(KafkaAdmin admin, ParseResult arguments, string[] ids, CancellationToken cancellation)
    {
        var withState = arguments.GetResult(state) is not null;
        if ((withState ? 1 : 0) + (arguments.GetValue(members) ? 1 : 0) + (arguments.GetValue(offsets) ? 1 : 0) + (arguments.GetValue(why) ? 1 : 0) > 1)
        {
            throw CommandException.Usage("--describe accepts only one of --members, --offsets, --state and --why.");
        }

        var exit = ExitCode.Ok;
        var shown = new List<object>();
        foreach (var group in await admin.DescribeGroupsAsync(ids, cancellation))
        {
            if (group.Error != ErrorCode.None)
            {
                throw new KafkaException(group.Error);
            }

            IReadOnlyList<CommittedOffset> committed = group.Type == ShareType ? [] : await admin.ListGroupOffsetsAsync(group.GroupId, cancellation: cancellation);
            if (group.State == GroupDescription.Dead && committed.Count == 0)
            {
                context.Error.WriteLine($"Error: Consumer group '{group.GroupId}' does not exist.");
                exit = ExitCode.Failed;
                continue;
            }

            if (group.Members.Count == 0)
            {
                context.Error.WriteLine($"Consumer group '{group.GroupId}' has no active members.");
            }
            else if (group.State is "PreparingRebalance" or "CompletingRebalance" or "Assigning" or "Reconciling" or "NotReady")
            {
                context.Error.WriteLine($"Warning: Consumer group '{group.GroupId}' is rebalancing.");
            }

            committed = [.. committed.Where(offset => !QueueServiceOptions.IsHubOrigin(group.GroupId, offset.Partition.Topic))];
            shown.Add(
                withState ? State(group, arguments)
                : arguments.GetValue(members) ? Members(group, arguments)
                : arguments.GetValue(why) ? await WhyAsync(admin, group, arguments, cancellation)
                : group.Type == ShareType ? await ShareOffsetsAsync(admin, group, arguments, cancellation)
                : await OffsetsAsync(admin, group, committed, arguments, cancellation));
        }

        if (arguments.GetValue(json))
        {
            context.Json(shown);
        }

        return exit;
    }

    private async Task<GroupLagPrinter> ReadLagAsync(
        KafkaAdmin admin, GroupDescription group, ParseResult arguments, CancellationToken cancellation) => new(
        context, group, await admin.Lag.TryDescribeAsync(group.GroupId, cancellation),
        context.OutputIsTerminal || arguments.GetValue(verbose) || arguments.GetValue(why));

    private async Task<object> WhyAsync(KafkaAdmin admin, GroupDescription group, ParseResult arguments, CancellationToken cancellation)
    {
        var report = new GroupWhy(context, node).Show(group, arguments, isText: !arguments.GetValue(json));
        if (!arguments.GetValue(json))
        {
            (await ReadLagAsync(admin, group, arguments, cancellation)).Explain();
        }

        return report;
    }

    private object State(GroupDescription group, ParseResult arguments)
    {
        if (!arguments.GetValue(json))
        {
            context.Line();
            var detailed = arguments.GetValue(verbose);
            context.Table(
                ["GROUP", "COORDINATOR (ID)", onlyType == StreamsType ? "ASSIGNOR" : "ASSIGNMENT-STRATEGY", "STATE", "##MEMBERS",
                    .. detailed ? ["TYPE", "#GROUP-EPOCH", "#TARGET-ASSIGNMENT-EPOCH"] : Array.Empty<string>()],
                [[
                    group.GroupId, $"{group.Coordinator.Host}:{group.Coordinator.Port} ({group.Coordinator.NodeId})", Dash(group.Assignor), group.State, Text(group.Members.Count),
                    .. detailed ? [group.Type, NonNegative(group.Epoch), NonNegative(group.AssignmentEpoch)] : Array.Empty<string>(),
                ]]);
        }

        return new { Group = group.GroupId, group.Type, Coordinator = group.Coordinator.NodeId, group.Assignor, group.State, Members = group.Members.Count, group.Epoch, group.AssignmentEpoch };
    }

    private object Members(GroupDescription group, ParseResult arguments)
    {
        if (!arguments.GetValue(json) && group.Members.Count > 0)
        {
            var detailed = arguments.GetValue(verbose);
            context.Line();
            context.Table(
                ["GROUP", "CONSUMER-ID", "HOST", "CLIENT-ID", "##PARTITIONS", .. detailed ? ["ASSIGNMENT"] : Array.Empty<string>()],
                group.Members.Select(member => (string[])
                [
                    group.GroupId, member.MemberId, member.ClientHost, member.ClientId, Text(member.Assignment.Count),
                    .. detailed ? [Dash(Tasks(member) is { Length: > 0 } tasks ? tasks : Partitions(member.Assignment))] : Array.Empty<string>(),
                ]));
        }

        return new
        {
            Group = group.GroupId,
            Members = group.Members.Select(member => new
            {
                member.MemberId, member.InstanceId, member.ClientId, Host = member.ClientHost, member.Epoch, Assignment = member.Assignment.Select(one => new { one.Topic, one.Partition }), member.Tasks,
                member.StandbyTasks, member.WarmupTasks, member.TaskOffsets, member.TaskEndOffsets,
            }),
        };
    }

    private static string Partitions(IReadOnlyList<TopicPartition> partitions) =>
        string.Join(", ", partitions.GroupBy(one => one.Topic).Select(one => $"{one.Key}({string.Join(',', one.Select(partition => partition.Partition))})"));

    private static string Tasks(GroupMember member) =>
        string.Join("; ", new[] { (Role: "", member.Tasks), (Role: "standby ", Tasks: member.StandbyTasks), (Role: "warm-up ", Tasks: member.WarmupTasks) }
            .Where(static one => one.Tasks.Count > 0).Select(static one => one.Role + string.Join(", ", one.Tasks)));

    /// <summary>A share group has no committed offsets: it says up to where everything is done with.</summary>
    private async Task<object> ShareOffsetsAsync(KafkaAdmin admin, GroupDescription group, ParseResult arguments, CancellationToken cancellation)
    {
        var lag = await ReadLagAsync(admin, group, arguments, cancellation);
        var rows = (await admin.ListShareGroupOffsetsAsync(group.GroupId, cancellation))
            .Select(row => lag.Of(row.Partition) is { Records: { } count } one ? row with { StartOffset = one.Offset, Lag = count } : row)
            .OrderBy(static row => row.Partition.Topic, StringComparer.Ordinal).ThenBy(static row => row.Partition.Partition).ToArray();
        if (!arguments.GetValue(json) && rows.Length > 0)
        {
            context.Line();
            context.Table(
                ["GROUP", "TOPIC", "#PARTITION", "#START-OFFSET", "#LAG", .. lag.Headings],
                rows.Select(row => (string[])
                [
                    group.GroupId, row.Partition.Topic, Text(row.Partition.Partition), NonNegative(row.StartOffset), NonNegative(row.Lag),
                    .. lag.Cells(row.Partition),
                ]));
        }

        if (!arguments.GetValue(json))
        {
            lag.Explain();
        }

        return new
        {
            Group = group.GroupId,
            Offsets = rows.Select(row => new
            {
                row.Partition.Topic, row.Partition.Partition, row.StartOffset, row.Lag,
                LagSeconds = GroupLagPrinter.Seconds(lag.Of(row.Partition)?.Age), lag.Of(row.Partition)?.DeletedRecords,
            }),
            Lag = lag.Summary(),
            Steering = lag.Steering(),
        };
    }

    private async Task<object> OffsetsAsync(KafkaAdmin admin, GroupDescription group, IReadOnlyList<CommittedOffset> committed, ParseResult arguments, CancellationToken cancellation)
    {
        var found = new Dictionary<string, OffsetRow>(); // by text: tables with keys of several parts are compiled in each process
        foreach (var member in group.Members)
        {
            foreach (var partition in member.Assignment)
            {
                Row(partition).Owner ??= member;
            }
        }

        foreach (var one in committed.Where(static one => one.Offset >= 0))
        {
            Row(one.Partition).Current = one.Offset;
        }

        var specs = new Dictionary<TopicPartition, OffsetSpec>();
        var lag = await ReadLagAsync(admin, group, arguments, cancellation);
        foreach (var row in found.Values)
        {
            if (lag.Of(row.Partition) is { EndOffset: not null } measured)
            {
                row.Current = measured.Offset;
                row.End = measured.EndOffset;
                row.Measured = measured;
            }
            else
            {
                specs.Add(row.Partition, OffsetSpec.Latest);
            }
        }

        foreach (var end in (await admin.ListOffsetsAsync(specs, cancellation: cancellation)).Where(static end => end.Error == ErrorCode.None))
        {
            Row(end.Partition).End = end.Offset;
        }

        var rows = found.Values
            .OrderBy(static row => row.Partition.Topic, StringComparer.Ordinal).ThenBy(static row => row.Partition.Partition).ToArray();
        if (!arguments.GetValue(json) && rows.Length > 0)
        {
            context.Line();
            context.Table(
                ["GROUP", "TOPIC", "#PARTITION", "#CURRENT-OFFSET", "#LOG-END-OFFSET", "#LAG", "CONSUMER-ID", "HOST", "CLIENT-ID", .. lag.Headings],
                rows.Select(row => (string[])
                [
                    group.GroupId, row.Partition.Topic, Text(row.Partition.Partition), Text(row.Current), Text(row.End), Text(row.Lag),
                    Dash(row.Owner?.MemberId), Dash(row.Owner?.ClientHost), Dash(row.Owner?.ClientId), .. lag.Cells(row.Partition),
                ]));
        }

        if (!arguments.GetValue(json))
        {
            lag.Explain();
        }

        return new
        {
            Group = group.GroupId,
            Offsets = rows.Select(row => new
            {
                row.Partition.Topic, row.Partition.Partition, CurrentOffset = row.Current, LogEndOffset = row.End, row.Lag,
                ConsumerId = row.Owner?.MemberId, Host = row.Owner?.ClientHost, row.Owner?.ClientId,
                LagSeconds = GroupLagPrinter.Seconds(row.Measured?.Age), row.Measured?.NextOffset, row.Measured?.DeletedRecords,
            }),
            Lag = lag.Summary(),
            Steering = lag.Steering(),
        };

        OffsetRow Row(TopicPartition partition)
        {
            var name = partition.ToString();
            return found.TryGetValue(name, out var row) ? row : found[name] = new OffsetRow(partition);
        }
    }

    private async Task<int> DeleteAsync(KafkaAdmin admin, string[] ids, bool isSure, CancellationToken cancellation)
    {
        await context.ConfirmDeletionAsync(
            $"Delete {string.Join(", ", ids)}, including all committed offsets?", isSure,
            () => new DeletionPreview(admin, cancellation).OfGroupsAsync(ids), cancellation);
        var results = await admin.DeleteGroupsAsync(ids, cancellation);
        foreach (var failed in results.Where(result => !result.Succeeded))
        {
            context.Error.WriteLine($"Error: Deletion of consumer group '{failed.Item}' failed: {failed.Message ?? failed.Error.Message()}");
        }

        var deleted = results.Where(result => result.Succeeded).Select(static result => result.Item).ToArray();
        if (deleted.Length > 0)
        {
            context.Done(
                $"Deletion of requested consumer groups ('{string.Join("', '", deleted)}') was successful.", new { Deleted = deleted });
        }

        return deleted.Length == results.Count ? ExitCode.Ok : ExitCode.Failed;
    }

    private async Task<int> DeleteOffsetsAsync(KafkaAdmin admin, ParseResult arguments, string[] ids, CancellationToken cancellation)
    {
        var topics = reset.Topics(arguments);
        if (ids.Length != 1 || topics.Length == 0)
        {
            throw CommandException.Usage("--delete-offsets needs one --group and --topic.");
        }

        await context.ConfirmDeletionAsync(
            $"Delete the offsets of group {ids[0]} for {string.Join(", ", topics)}?", arguments.GetValue(yes),
            async () => await new DeletionPreview(admin, cancellation)
                .OfGroupAsync(ids[0], (await OffsetReset.PartitionsAsync(admin, topics, cancellation)).Contains),
            cancellation);
        if ((await admin.DescribeGroupsAsync(ids, cancellation)).Single().Type == ShareType)
        {
            var forgotten = await admin.ShareGroups.DeleteOffsetsAsync(ids[0], topics, cancellation);
            if (context.IsJson)
            {
                context.Json(forgotten.Select(static result => new { Topic = result.Item, Status = Status(result) }));
            }
            else
            {
                context.Table(["TOPIC", "STATUS"], forgotten.Select(static result => (string[])[result.Item, Status(result)]));
            }

            return forgotten.All(static result => result.Succeeded) ? ExitCode.Ok : ExitCode.Failed;
        }

        var results = await admin.DeleteGroupOffsetsAsync(ids[0], await OffsetReset.PartitionsAsync(admin, topics, cancellation), cancellation);
        if (context.IsJson)
        {
            context.Json(results.Select(static result => new { result.Item.Topic, result.Item.Partition, Status = Status(result) }));
        }
        else
        {
            context.Table(
                ["TOPIC", "#PARTITION", "STATUS"],
                results.Select(static result => (string[])[result.Item.Topic, Text(result.Item.Partition), Status(result)]));
        }

        return results.All(static result => result.Succeeded) ? ExitCode.Ok : ExitCode.Failed;
    }

    private static string Status<T>(OperationResult<T> result) => result.Succeeded ? "Successful" : $"Error: {result.Message ?? result.Error.Message()}";

    private static string Text(long? number) => number?.ToString(CultureInfo.InvariantCulture) ?? "-";

    /// <summary>-1 stands for none.</summary>
    private static string NonNegative(long number) => number < 0 ? "-" : Text(number);

    private static string Dash(string? text) => string.IsNullOrEmpty(text) ? "-" : text;

    /// <summary>How far a group is in a partition, and who reads it.</summary>
    private sealed class OffsetRow(TopicPartition partition)
    {
        public TopicPartition Partition => partition;

        public GroupMember? Owner { get; set; }

        public long? Current { get; set; }

        public long? End { get; set; }

        public PartitionLagReport? Measured { get; set; }

        public long? Lag => Measured?.Records ?? End - Current;
    }
}
