using System.CommandLine;
using System.Globalization;
using ActorBroker.Cli.Options;
using ActorBroker.Client;
using ActorBroker.Metadata.Balancing;
using ActorBroker.Model;
using ActorBroker.Protocol;

namespace ActorBroker.Cli.Reassignments;

/// <summary><c>reassign</c>, with the options and the output of kafka-reassign-partitions, and with <c>--wait</c>.</summary>
internal sealed class ReassignCommand(CommandContext context)
{
    private static readonly TimeSpan LookEvery = TimeSpan.FromSeconds(1);

    private readonly ClusterAccess access = new();
    private readonly Option<bool> json = CommonOptions.Json();
    private readonly Option<bool> generate = CommonOptions.Flag(
        "--generate", "Propose a reassignment of topics across brokers, without applying it.");
    private readonly Option<bool> execute = CommonOptions.Flag("--execute", "Start the reassignments in the file.");
    private readonly Option<bool> verify = CommonOptions.Flag(
        "--verify", "Show the status of the reassignments in the file, and remove their throttles once all are complete.");
    private readonly Option<bool> cancel = CommonOptions.Flag(
        "--cancel", "Cancel the active reassignments in the file and keep the original replicas.");
    private readonly Option<bool> list = CommonOptions.Flag("--list", "List all active reassignments.");
    private readonly Option<string?> topicsFile = CommonOptions.Text("--topics-to-move-json-file", "file", "With --generate: {\"topics\":[{\"topic\":\"t\"}]}.");
    private readonly Option<string?> brokers = CommonOptions.Text(
        "--broker-list", "id,id", "With --generate: the brokers to assign the topics to.");
    private readonly Option<bool> ignoreRacks = CommonOptions.Flag("--disable-rack-aware", "With --generate: ignore broker racks.");
    private readonly Option<string?> file = CommonOptions.Text(
        "--reassignment-json-file",
        "file",
        "With --execute, --verify and --cancel: the reassignment plan, in the format that --generate prints.");
    private readonly Option<long?> throttle = CommonOptions.LongNumber(
        "--throttle", "bytes/s", "With --execute: the maximum rate at which each broker sends and receives reassigned data.").AsSize();
    private readonly Option<long?> directoryThrottle = CommonOptions.LongNumber(
        "--replica-alter-log-dirs-throttle", "bytes/s", "With --execute: the maximum rate of moves between a broker's log directories.")
        .AsSize();
    private readonly Option<bool> additional = CommonOptions.Flag(
        "--additional", "With --execute: start even if other reassignments are in progress.");
    private readonly Option<bool> preserve = CommonOptions.Flag(
        "--preserve-throttles", "With --verify and --cancel: do not remove the throttles.");
    private readonly Option<bool> wait = CommonOptions.Flag(
        "--wait", "With --execute and --verify: wait for the reassignments to complete, and show progress.");

    public static Command Build(CommandContext context)
    {
        var self = new ReassignCommand(context);
        var command = new Command("reassign", "Move partitions to other brokers and other log directories.")
        {
            self.generate, self.execute, self.verify, self.cancel, self.list, self.topicsFile, self.brokers, self.ignoreRacks, self.file, self.throttle, self.directoryThrottle,
            self.additional, self.preserve, self.wait, self.access, self.json,
        };
        command.SetAction(self.RunAsync);
        return command;
    }

    private async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellation)
    {
        var action = CommonOptions.Single(arguments, generate, execute, verify, cancel, list);
        await using var admin = access.Admin(arguments);
        if (action == generate || action == list)
        {
            await (action == generate ? GenerateAsync(admin, arguments, cancellation) : ListAsync(admin, cancellation));
            return ExitCode.Ok;
        }

        var wanted = PartitionsFile.Read(CommonOptions.Required(arguments, file), Placement.Read, ExtractPlan);
        return action == execute ? await ExecuteAsync(admin, arguments, wanted, cancellation)
            : action == verify ? await VerifyAsync(admin, arguments, wanted, cancellation)
            : await CancelAsync(admin, arguments, wanted, cancellation);
    }

    private async Task GenerateAsync(KafkaAdmin admin, ParseResult arguments, CancellationToken cancellation)
    {
        var ids = CommonOptions.Numbers(arguments, brokers) ?? throw CommandException.Usage("--broker-list is required.");
        var names = Topics(CommonOptions.Required(arguments, topicsFile));
        var known = (await admin.DescribeClusterAsync(cancellation)).Brokers.Where(broker => ids.Contains(broker.NodeId)).ToArray();
        if (ids.Except(known.Select(static broker => broker.NodeId)).ToArray() is { Length: > 0 } missing)
        {
            throw new CommandException($"there is no broker {string.Join(", ", missing)}.");
        }

        var targets = known.Select(broker => new BrokerLoad(broker.NodeId, arguments.GetValue(ignoreRacks) ? null : broker.Rack)).ToArray();
        var now = new Dictionary<TopicPartition, Placement>();
        foreach (var topic in await admin.DescribeTopicsAsync(names, cancellation))
        {
            if (topic.Error != ErrorCode.None)
            {
                throw new KafkaException(topic.Error, $"topic {topic.Name}");
            }

            var replicas = topic.Partitions.Max(static partition => partition.Replicas.Count);
            if (replicas > targets.Length)
            {
                throw new CommandException(
                    $"{topic.Name} has a replication factor of {replicas}, but --broker-list has only {targets.Length} broker(s).");
            }

            foreach (var partition in topic.Partitions)
            {
                now.Add(new TopicPartition(topic.Name, partition.Partition), new Placement(partition.Replicas));
            }
        }

        var plan = BalancePlanner.SpreadOver(targets, [.. now.Select(static one => new PartitionLoad(one.Key, [.. one.Value.Brokers], 0))]);
        var proposed = new Dictionary<TopicPartition, Placement>(now);
        foreach (var move in plan.Moves)
        {
            proposed[move.Partition] = new Placement(move.To);
        }

        if (!context.IsJson)
        {
            context.Line("Current partition replica assignment");
            context.JsonLine(Placement.ToJson(now));
            context.Line();
            context.Line("Proposed partition reassignment configuration");
        }

        context.JsonLine(Placement.ToJson(proposed));
    }

    private static string[] Topics(string path) =>
        [.. JsonInput.Read(path)["topics"].Items().Select(static topic => topic["topic"].Text().Trim()).Distinct()];

    /// <summary>Returns the proposal in the saved output of --generate, or the rollback plan in that of --execute.</summary>
    private static string ExtractPlan(string text)
    {
        var lines = "\n" + text;
        foreach (var heading in (string[])["\nProposed partition reassignment configuration", "\nCurrent partition replica assignment"])
        {
            if (lines.LastIndexOf(heading, StringComparison.Ordinal) is >= 0 and var start)
            {
                return new string('\n', lines.AsSpan(0, start).Count('\n')) + lines[(start + heading.Length)..].Split("\nSave this")[0];
            }
        }

        return text;
    }

    private async Task ListAsync(KafkaAdmin admin, CancellationToken cancellation)
    {
        var moves = await admin.Partitions.ListReassignmentsAsync(cancellation);
        WriteJson(moves.Select(static one => new { one.Partition.Topic, one.Partition.Partition, one.Replicas, one.Adding, one.Removing }));
        WriteText(moves.Count == 0 ? "No partition reassignments found." : "Current partition reassignments:");
        foreach (var move in moves)
        {
            WriteText($"{move.Partition}: replicas: {Join(move.Replicas)}."
                + (move.Adding.Count == 0 ? "" : $" adding: {Join(move.Adding)}.")
                + (move.Removing.Count == 0 ? "" : $" removing: {Join(move.Removing)}."));
        }
    }

    private async Task<int> ExecuteAsync(KafkaAdmin admin, ParseResult arguments, Dictionary<TopicPartition, Placement> wanted, CancellationToken cancellation)
    {
        if (!arguments.GetValue(additional) && (await admin.Partitions.ListReassignmentsAsync(cancellation)).Count > 0)
        {
            throw new CommandException("other reassignments are in progress. Use --additional to start these as well.");
        }

        var before = await new MoveProgress(admin, wanted).PartitionsAsync(cancellation);
        if (before.FirstOrDefault(static one => one.Brokers.Count == 0) is { } unknown)
        {
            throw new CommandException($"there is no partition {unknown.Partition}.");
        }

        WriteText("Current partition replica assignment");
        WriteText();
        context.JsonLine(Placement.ToJson(before.Select(static one => KeyValuePair.Create(one.Partition, new Placement(one.Brokers)))));
        WriteText();
        WriteText("Save this to use as the --reassignment-json-file option during rollback");
        await context.Out.FlushAsync(cancellation); // It is the only way back, whatever happens to this process.
        await LimitAsync(admin, arguments, [.. before.Select(one => (one.Partition, one.Brokers, wanted[one.Partition].Brokers))], cancellation);
        var results = await admin.Partitions.ReassignAsync(wanted.ToDictionary(static one => one.Key, static one => (IReadOnlyList<int>?)one.Value.Brokers), cancellation);
        var exit = Report(results, "Successfully started partition reassignment", "Error reassigning partition(s):");
        await MoveDirectoriesAsync(admin, wanted, cancellation);
        return exit == ExitCode.Ok && arguments.GetValue(wait) ? await VerifyAsync(admin, arguments, wanted, cancellation) : exit;
    }

    private async Task LimitAsync(
        KafkaAdmin admin, ParseResult arguments, (TopicPartition Partition, IReadOnlyList<int> From, IReadOnlyList<int> To)[] moves, CancellationToken cancellation)
    {
        var (rate, directoryRate) = (Positive(throttle), Positive(directoryThrottle));
        if ((rate ?? directoryRate) is null)
        {
            return;
        }

        await new MoveThrottle(admin).SetAsync(moves, rate, directoryRate, cancellation);
        if (!arguments.GetValue(wait))
        {
            await (context.IsJson ? context.Error : context.Out).WriteLineAsync(
                "Warning: You must run --verify periodically, until the reassignment completes, to ensure the throttle is removed.",
                CancellationToken.None);
        }

        WriteText(rate is null
            ? $"The replica-alter-dir throttle limit was set to {directoryRate} B/s"
            : $"The inter-broker throttle limit was set to {rate} B/s");

        long? Positive(Option<long?> option) => arguments.GetValue(option) is { } given and > 0 ? given : null;
    }

    /// <summary>A new replica is made where it is to be if its broker knows it before, so the wishes go out at once.</summary>
    private async Task MoveDirectoriesAsync(KafkaAdmin admin, Dictionary<TopicPartition, Placement> wanted, CancellationToken cancellation)
    {
        var wishes = wanted.SelectMany(static one => one.Value.Brokers.Zip(one.Value.Directories).Where(static pair => pair.Second is not null).Select(pair => (Partition: one.Key, Broker: pair.First, Path: pair.Second!)));
        foreach (var broker in wishes.GroupBy(static one => one.Broker))
        {
            foreach (var result in await admin.Partitions.MoveToDirectoriesAsync(broker.Key, broker.ToDictionary(static one => one.Partition, static one => one.Path), cancellation))
            {
                // A replica that its broker does not have yet is made there later.
                if (result.Error is not (ErrorCode.None or ErrorCode.ReplicaNotAvailable))
                {
                    throw new KafkaException(result.Error, $"{result.Item} on broker {broker.Key}");
                }
            }

            WriteText("Successfully started log directory moves for: "
                + string.Join(',', broker.Select(static one => $"{one.Partition}-{one.Broker}")));
        }
    }

    private async Task<int> VerifyAsync(KafkaAdmin admin, ParseResult arguments, Dictionary<TopicPartition, Placement> wanted, CancellationToken cancellation)
    {
        var progress = new MoveProgress(admin, wanted);
        if (arguments.GetValue(wait))
        {
            try
            {
                await WaitAsync(progress, wanted.Count, cancellation);
            }
            catch (OperationCanceledException)
            {
                context.EndProgress();
                await context.Error.WriteLineAsync(
                    "The reassignments continue, and any throttles still apply. Run --verify to check progress and remove the "
                    + "throttles once they complete, or --cancel to stop them.", CancellationToken.None);
                throw;
            }
        }

        var moves = await progress.PartitionsAsync(cancellation);
        WriteText("Status of partition reassignment:");
        foreach (var move in moves)
        {
            WriteState(move.State, move.State switch
            {
                MoveState.Complete => $"Reassignment of partition {move.Partition} is completed.",
                MoveState.UnderWay => $"Reassignment of partition {move.Partition} is still in progress.",
                _ => $"There is no active reassignment of partition {move.Partition}, but replica set is {Join(move.Brokers)} rather than {Join(wanted[move.Partition].Brokers)}.",
            });
        }

        var directories = await progress.DirectoriesAsync(cancellation);
        foreach (var (partition, broker, state) in directories)
        {
            WriteState(state, state switch
            {
                MoveState.Complete => $"Reassignment of replica {partition}-{broker} completed successfully.",
                MoveState.UnderWay => $"Reassignment of replica {partition}-{broker} is still in progress.",
                _ => $"Partition {partition} is not in the requested log directory of broker {broker}.",
            });
        }

        var states = moves.Select(static one => one.State).Concat(directories.Select(static one => one.State)).ToArray();
        if (!states.Contains(MoveState.UnderWay) && !arguments.GetValue(preserve))
        {
            await UnlimitAsync(admin, wanted, cancellation);
        }

        // The only JSON output of --execute is the rollback plan.
        if (arguments.GetValue(verify))
        {
            WriteJson(new
            {
                Completed = states.All(static state => state == MoveState.Complete),
                Partitions = moves.Select(static one =>
                    new { one.Partition.Topic, one.Partition.Partition, Replicas = one.Brokers, Status = StatusOf(one.State) }),
                Directories = directories.Select(static one =>
                    new { one.Partition.Topic, one.Partition.Partition, one.Broker, Status = StatusOf(one.State) }),
            });
        }

        return states.Contains(MoveState.Elsewhere) ? ExitCode.Failed : ExitCode.Ok;
    }

    private async Task WaitAsync(MoveProgress progress, int total, CancellationToken cancellation)
    {
        while (true)
        {
            var left = (await progress.PartitionsAsync(cancellation)).Count(static one => one.State == MoveState.UnderWay);
            var directoriesLeft = (await progress.DirectoriesAsync(cancellation)).Count(static one => one.State == MoveState.UnderWay);
            if (left + directoriesLeft == 0)
            {
                context.EndProgress();
                return;
            }

            var bytes = await progress.BytesLeftAsync(cancellation);
            context.Progress($"{total - left} of {total} partitions moved, {(bytes / 1_000_000.0).ToString("F1", CultureInfo.InvariantCulture)} MB to copy");
            await Task.Delay(LookEvery, cancellation);
        }
    }

    private async Task UnlimitAsync(KafkaAdmin admin, Dictionary<TopicPartition, Placement> wanted, CancellationToken cancellation)
    {
        int[] ids = [.. (await admin.DescribeClusterAsync(cancellation)).Brokers.Select(static broker => broker.NodeId)];
        string[] topics = [.. wanted.Keys.Select(static one => one.Topic).Distinct().Order(StringComparer.Ordinal)];
        WriteText();
        WriteText($"Clearing broker-level throttles on broker{(ids.Length == 1 ? "" : "s")} {Join(ids)}");
        WriteText($"Clearing topic-level throttles on topic{(topics.Length == 1 ? "" : "s")} {string.Join(',', topics)}");
        await new MoveThrottle(admin).ClearAsync(ids, topics, cancellation);
    }

    private async Task<int> CancelAsync(KafkaAdmin admin, ParseResult arguments, Dictionary<TopicPartition, Placement> wanted, CancellationToken cancellation)
    {
        var active = (await admin.Partitions.ListReassignmentsAsync(cancellation)).Select(static one => one.Partition).Where(wanted.ContainsKey).ToArray();
        var exit = ExitCode.Ok;
        IReadOnlyList<OperationResult<TopicPartition>> results = [];
        if (active.Length == 0)
        {
            WriteText("None of the specified partition reassignments are active.");
        }
        else
        {
            results = await admin.Partitions.ReassignAsync(
                active.ToDictionary(static one => one, static _ => (IReadOnlyList<int>?)null), cancellation);
            exit = Report(results, "Successfully cancelled partition reassignment", "Error cancelling partition reassignment(s):");
        }

        var directories = await CancelDirectoryMovesAsync(admin, wanted, cancellation);
        WriteJson(new
        {
            Partitions = results.Where(static one => one.Succeeded).Select(static one => new { one.Item.Topic, one.Item.Partition }),
            Directories = directories.Select(static one => new { one.Partition.Topic, one.Partition.Partition, one.Broker }),
        });

        if (!arguments.GetValue(preserve))
        {
            await UnlimitAsync(admin, wanted, cancellation);
        }

        return exit;
    }

    /// <summary>Cancels each move between log directories by requesting the directory that the replica is still in.</summary>
    private async Task<List<(TopicPartition Partition, int Broker)>> CancelDirectoryMovesAsync(
        KafkaAdmin admin, Dictionary<TopicPartition, Placement> wanted, CancellationToken cancellation)
    {
        var live = (await admin.DescribeClusterAsync(cancellation)).Brokers.Select(static broker => broker.NodeId).ToHashSet();
        var targets = wanted.SelectMany(static one => one.Value.Brokers.Zip(
            one.Value.Directories, (broker, path) => (Partition: one.Key, Broker: broker, Path: path)));
        var cancelled = new List<(TopicPartition Partition, int Broker)>();
        foreach (var broker in targets.Where(one => one.Path is not null && live.Contains(one.Broker)).GroupBy(static one => one.Broker))
        {
            var replicas = (await admin.DescribeLogDirsAsync([broker.Key], cancellation: cancellation))
                .SelectMany(static directory => directory.Replicas.Select(one => (one.Partition, directory.Path, one.IsFuture)))
                .ToHashSet();
            var moving = broker.Where(one => replicas.Contains((one.Partition, one.Path!, true)))
                .Select(static one => one.Partition).ToHashSet();
            var origins = replicas.Where(one => !one.IsFuture && moving.Contains(one.Partition))
                .ToDictionary(static one => one.Partition, static one => one.Path);
            var results = origins.Count == 0 ? [] : await admin.Partitions.MoveToDirectoriesAsync(broker.Key, origins, cancellation);
            foreach (var result in results)
            {
                result.ThrowIfFailed();
                cancelled.Add((result.Item, broker.Key));
                WriteText($"Successfully cancelled the log directory move for {result.Item}-{broker.Key}");
            }
        }

        return cancelled;
    }

    private int Report(IReadOnlyList<OperationResult<TopicPartition>> results, string done, string failed)
    {
        var names = results.Where(static one => one.Succeeded).Select(static one => one.Item.ToString()).Order(StringComparer.Ordinal).ToArray();
        if (names.Length > 0)
        {
            WriteText($"{done}{(names.Length == 1 ? "" : "s")} for {string.Join(',', names)}");
        }

        if (names.Length == results.Count)
        {
            return ExitCode.Ok;
        }

        context.Fail(failed, prefix: "");
        foreach (var one in results.Where(static one => !one.Succeeded))
        {
            context.Fail($"{one.Item}: {new KafkaException(one.Error, one.Message).Message}", prefix: "");
        }

        return ExitCode.Failed;
    }

    private void WriteText(string text = "")
    {
        if (!context.IsJson)
        {
            context.Line(text);
        }
    }

    private void WriteJson(object value)
    {
        if (context.IsJson)
        {
            context.Json(value);
        }
    }

    private void WriteState(MoveState state, string text)
    {
        WriteText(text);
        if (context.IsJson && state == MoveState.Elsewhere)
        {
            context.Fail(text);
        }
    }

    private static string StatusOf(MoveState state) => state switch
    {
        MoveState.Complete => "completed",
        MoveState.UnderWay => "running",
        _ => "different",
    };

    private static string Join(IEnumerable<int> numbers) => string.Join(',', numbers);
}
