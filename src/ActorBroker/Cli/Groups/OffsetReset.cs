using System.CommandLine;
using System.Globalization;
using System.Xml;
using ActorBroker.Cli.Options;
using ActorBroker.Client;
using ActorBroker.Hocon;
using ActorBroker.Model;
using ActorBroker.Protocol;

namespace ActorBroker.Cli.Groups;

/// <summary>The options of <c>groups --reset-offsets</c>.</summary>
internal sealed class OffsetResetOptions
{
    public readonly Option<string[]> Topic = CommonOptions.Texts(
        "--topic", "topic[:p,p]", "A topic, or some of its partitions.");
    public readonly Option<bool> AllTopics = CommonOptions.Flag(
        "--all-topics", "With --reset-offsets: all topics for which the group has committed offsets.");
    public readonly Option<bool> DryRun = CommonOptions.Flag(
        "--dry-run", "Show what would change, without applying it. This is the default of a reset.");
    public readonly Option<bool> Execute = CommonOptions.Flag("--execute", "Apply the reset.");
    public readonly Option<bool> Export = CommonOptions.Flag("--export", "With --reset-offsets: print the new offsets as CSV.");
    public readonly Option<bool> ToEarliest = CommonOptions.Flag("--to-earliest", "Reset to the earliest offset.");
    public readonly Option<bool> ToLatest = CommonOptions.Flag("--to-latest", "Reset to the latest offset.");
    public readonly Option<bool> ToCurrent = CommonOptions.Flag(
        "--to-current", "Reset to the committed offset, or to the latest offset if none is committed.");
    public readonly Option<long?> ToOffset = CommonOptions.LongNumber("--to-offset", "offset", "Reset to this offset.");
    public readonly Option<long?> ShiftBy = CommonOptions.LongNumber(
        "--shift-by", "n", "Shift the committed offset by n. A negative value moves it back.");
    public readonly Option<string?> ToDatetime = CommonOptions.Text(
        "--to-datetime", "YYYY-MM-DDTHH:mm:SS.sss", "Reset to the first record at or after this time.");
    public readonly Option<string?> ByDuration = CommonOptions.Text(
        "--by-duration", "duration", "Reset to the first record that is no older than this duration, such as 1h, 30m or PT1H.");
    public readonly Option<string?> FromFile = CommonOptions.Text(
        "--from-file", "file", "Reset to the offsets in a CSV file: [group,]topic,partition,offset.");

    public void AddTo(Command command)
    {
        foreach (Option option in (Option[])[Topic, AllTopics, ToEarliest, ToLatest, ToCurrent, ToOffset, ShiftBy, ToDatetime, ByDuration, FromFile, DryRun, Execute, Export])
        {
            command.Options.Add(option);
        }
    }

    public string[] Topics(ParseResult arguments) => arguments.GetRequiredValue(Topic);
}

/// <summary>Sets the offsets of groups.</summary>
internal sealed class OffsetReset(CommandContext context, KafkaAdmin admin, OffsetResetOptions options, ParseResult arguments)
{
    private readonly OffsetMoves moves = new(admin);
    private readonly OffsetsFile? file = arguments.GetValue(options.FromFile) is { } path ? new OffsetsFile(path) : null;

    /// <summary>Returns whether to apply the changes. Warns if the dry run was not requested.</summary>
    public bool ShouldExecute()
    {
        var execute = arguments.GetValue(options.Execute);
        if (execute && arguments.GetValue(options.DryRun))
        {
            throw CommandException.Usage("--dry-run and --execute cannot be used together.");
        }

        if (!execute && !arguments.GetValue(options.DryRun))
        {
            context.Error.WriteLine("WARN: No action will be performed as the --execute option is missing.");
        }

        return execute;
    }

    /// <param name="isForShares">Whether a group that does not exist becomes a share group.</param>
    public async Task<int> RunAsync(IReadOnlyList<string> groups, bool isForShares, bool json, bool isSure, CancellationToken cancellation)
    {
        var execute = ShouldExecute();
        context.Warn(file?.CheckGroups(groups));
        var planned = new List<(GroupDescription Group, TopicPartition Partition, long Offset)>();
        foreach (var group in groups)
        {
            var description = (await admin.DescribeGroupsAsync([group], cancellation)).Single();
            if (description.Members.Count > 0)
            {
                throw new CommandException(
                    $"offsets of group '{group}' can only be reset while it has no members; it is {description.State}."
                    + (description.Type is "share" or "streams" ? "" : " Add --live to move it while it runs."));
            }

            description = isForShares && description.State == GroupDescription.Dead ? description with { Type = "share" } : description;
            planned.AddRange((await PlanAsync(description, cancellation)).Select(one => (description, one.Key, one.Value)));
        }

        if (execute)
        {
            await context.WarnOfLossAsync(isSure, () => FindSkippedAsync(ByName(planned), cancellation), cancellation);
            await CommitAsync(planned, cancellation);
        }

        Print(ByName(planned), groups.Count, json);
        return ExitCode.Ok;

        static List<(string, TopicPartition, long)> ByName(List<(GroupDescription Group, TopicPartition Partition, long Offset)> planned) =>
            planned.ConvertAll(static one => (one.Group.GroupId, one.Partition, one.Offset));
    }

    /// <summary>Moves a group while its members run.</summary>
    public async Task<int> RunLiveAsync(string group, SteeringRun run, bool json, bool isSure, CancellationToken cancellation)
    {
        var execute = ShouldExecute();
        context.Warn(file?.CheckGroups([group]));
        var reset = file is not null
            ? admin.Steering.CreateReset(group, file.Of(group).ToDictionary())
            : admin.Steering.CreateReset(
                group, await ChosenPartitionsAsync(cancellation), Target(),
                arguments.GetValue(options.ByDuration) is { } duration ? $"--by-duration {duration}" : Target().Describe());
        var plan = await reset.PlanAsync(cancellation);
        if (execute)
        {
            await context.WarnOfLossAsync(isSure, () => FindSkippedAsync(Rows(), cancellation), cancellation);
            plan = await run.WaitAsync(group, token => reset.RunAsync(run, token), cancellation);
            if (await admin.Steering.DescribeAsync(group, cancellation) is { Paused: { IsEmpty: false } paused })
            {
                context.Warn($"group {group} stays paused for {paused.Describe()}, until you run groups resume.");
            }
        }

        WarnOfClamped(plan);
        Print(Rows(), 1, json);
        return ExitCode.Ok;

        List<(string, TopicPartition, long)> Rows() => [.. plan.Select(move => (group, move.Partition, move.To))];
    }

    /// <summary>The partitions that <c>--topic</c> options name: <c>topic</c> or <c>topic:0,1</c>.</summary>
    public static async Task<IReadOnlyCollection<TopicPartition>> PartitionsAsync(KafkaAdmin admin, string[] topics, CancellationToken cancellation)
    {
        var partitions = new List<TopicPartition>();
        foreach (var text in topics)
        {
            var colon = text.IndexOf(':');
            var name = colon < 0 ? text : text[..colon];
            var topic = (await admin.DescribeTopicsAsync([name], cancellation)).Single();
            if (topic.Error != ErrorCode.None)
            {
                throw new KafkaException(topic.Error, $"topic '{name}'");
            }

            partitions.AddRange(colon < 0
                ? topic.Partitions.Select(partition => new TopicPartition(name, partition.Partition))
                : text[(colon + 1)..].Split(',').Select(partition => new TopicPartition(name, int.Parse(partition, NumberStyles.None, CultureInfo.InvariantCulture))));
        }

        return partitions;
    }

    private async Task<IEnumerable<KeyValuePair<TopicPartition, long>>> PlanAsync(GroupDescription group, CancellationToken cancellation)
    {
        if (file is not null)
        {
            return file.Of(group.GroupId).OrderBy(static one => one.Key.Topic, StringComparer.Ordinal).ThenBy(static one => one.Key.Partition);
        }

        var plan = await moves.PlanAsync(group, await ChosenPartitionsAsync(cancellation), Target(), cancellation);
        WarnOfClamped(plan);
        return plan.Select(static move => KeyValuePair.Create(move.Partition, move.To));
    }

    /// <summary>Returns null for <c>--all-topics</c>.</summary>
    private async Task<IReadOnlyCollection<TopicPartition>?> ChosenPartitionsAsync(CancellationToken cancellation)
    {
        var topics = options.Topics(arguments);
        if (topics.Length > 0 == arguments.GetValue(options.AllTopics))
        {
            throw CommandException.Usage("--reset-offsets needs either --topic or --all-topics.");
        }

        return topics.Length > 0 ? await PartitionsAsync(admin, topics, cancellation) : null;
    }

    private void WarnOfClamped(IEnumerable<OffsetMove> plan)
    {
        foreach (var move in plan.Where(static move => move.To != move.Wanted))
        {
            context.Error.WriteLine(
                $"WARN: New offset ({move.Wanted}) of {move.Partition} is {(move.Wanted < move.To ? "lower than earliest" : "higher than latest")} offset. Value will be set to {move.To}");
        }
    }

    /// <param name="fallback">The option that applies if none is given; null if one is required.</param>
    public OffsetTarget Target(Option? fallback = null)
    {
        var scenario = Scenario(fallback);
        return scenario == options.ToEarliest ? OffsetTarget.Earliest
            : scenario == options.ToLatest ? OffsetTarget.Latest
            : scenario == options.ToCurrent ? OffsetTarget.Current
            : scenario == options.ToOffset ? OffsetTarget.At(arguments.GetValue(options.ToOffset)!.Value)
            : scenario == options.ShiftBy ? OffsetTarget.By(arguments.GetValue(options.ShiftBy)!.Value)
            : OffsetTarget.Time(Timestamp());
    }

    private Option Scenario(Option? fallback)
    {
        Option[] all = [options.ToEarliest, options.ToLatest, options.ToCurrent, options.ToOffset, options.ShiftBy, options.ToDatetime, options.ByDuration];
        var given = all.Where(option => arguments.GetResult(option) is { Implicit: false }).ToArray();
        if (fallback is not null)
        {
            return given.Length <= 1
                ? given.FirstOrDefault(fallback)
                : throw CommandException.Usage($"{given[0].Name} and {given[1].Name} cannot be used together.");
        }

        return given.Length == 1 ? given[0] : throw CommandException.Usage($"--reset-offsets needs one of {string.Join(", ", all.Select(option => option.Name))}, --from-file.");
    }

    private long Timestamp()
    {
        if (arguments.GetValue(options.ByDuration) is { } duration)
        {
            return HoconUnits.TryAge(duration, out var age) ? TimeInput.Ago(age)
                : duration.TrimStart() is ['P', ..] or ['-', 'P', ..] ? TimeInput.Ago(XmlConvert.ToTimeSpan(duration))
                : throw CommandException.Usage($"--by-duration: expected a duration such as 1h, 30m or PT1H, found \"{duration}\".");
        }

        return DateTimeOffset.Parse(arguments.GetValue(options.ToDatetime)!, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal).ToUnixTimeMilliseconds();
    }

    private async Task<List<string>> FindSkippedAsync(
        List<(string Group, TopicPartition Partition, long Offset)> planned, CancellationToken cancellation)
    {
        List<string> lines = [];
        foreach (var group in planned.GroupBy(static one => one.Group))
        {
            var targets = group.ToDictionary(static one => one.Partition, static one => one.Offset);
            var skipped = (await admin.Lag.DescribeAsync(group.Key, cancellation)).Partitions
                .Select(lag => DeletionPreview.CountUnreadBetween(lag, 0, targets.GetValueOrDefault(lag.Partition)))
                .Where(static count => count > 0).ToList();
            if (skipped is not [])
            {
                lines.Add($"Group {group.Key} will skip up to {DeletionPreview.Count(skipped.Sum(), "unread record")} in "
                    + $"{DeletionPreview.Count(skipped.Count, "partition")}.");
            }
        }

        return lines;
    }

    private async Task CommitAsync(List<(GroupDescription Group, TopicPartition Partition, long Offset)> planned, CancellationToken cancellation)
    {
        foreach (var group in planned.GroupBy(one => one.Group))
        {
            foreach (var result in await moves.ApplyAsync(group.Key, group.ToDictionary(static one => one.Partition, static one => one.Offset), cancellation))
            {
                result.ThrowIfFailed();
            }
        }
    }

    private void Print(List<(string Group, TopicPartition Partition, long Offset)> planned, int groups, bool json)
    {
        if (json)
        {
            context.Json(planned.Select(one => new { one.Group, one.Partition.Topic, one.Partition.Partition, NewOffset = one.Offset }));
        }
        else if (arguments.GetValue(options.Export))
        {
            planned.ForEach(one => context.Line($"{(groups > 1 ? $"\"{one.Group.Replace("\"", "\"\"")}\"," : "")}\"{one.Partition.Topic}\",{one.Partition.Partition},{one.Offset}"));
        }
        else
        {
            context.Table(["GROUP", "TOPIC", "#PARTITION", "#NEW-OFFSET"],
                planned.Select(one => (string[])[one.Group, one.Partition.Topic, $"{one.Partition.Partition}", $"{one.Offset}"]));
        }
    }
}
