using System.CommandLine;
using System.Globalization;
using System.Text;
using ActorBroker.Cli.Options;
using ActorBroker.Client;
using ActorBroker.Model;

namespace ActorBroker.Cli.Groups;

/// <summary>The options of <c>groups pause</c>, <c>resume</c>, <c>skip</c> and <c>reset-offsets --live</c>.</summary>
internal sealed class SteeringOptions
{
    public const int DefaultWaitMs = 360_000;

    public Option<bool> Pause { get; } = CommonOptions.Flag(
        "--pause", "Stop delivering to a group, or some partitions, while its consumers run.");

    public Option<bool> Resume { get; } = CommonOptions.Flag("--resume", "End a pause, and cancel an unfinished live reset or skip.");

    public Option<bool> Skip { get; } = CommonOptions.Flag("--skip", "Pass over the record at a running group's committed offset.");

    public Option<bool> Live { get; } = CommonOptions.Flag(
        "--live", "With --reset-offsets: pause a running group, move it, and resume it.");

    public Option<long?> Through { get; } = CommonOptions.LongNumber(
        "--through", "offset", "With --skip: skip all records up to this offset.");

    public Option<string?> To { get; } = CommonOptions.Text("--to", "topic", "With --skip: first copy the records to this existing topic.");

    public Option<long?> Wait { get; } = CommonOptions.LongNumber(
        "--wait-ms", "ms", $"How long a pause, resume, skip or live reset waits for the members. Default: {DefaultWaitMs}.").AsDuration();

    public bool IsLive(ParseResult arguments) => arguments.GetResult(Live) is { Implicit: false } && arguments.GetValue(Live);

    /// <exception cref="CommandException">An option does not apply to the action.</exception>
    public void Check(ParseResult arguments, Option action, Option resetOffsets)
    {
        Option[] allowed = action == Skip ? [Through, To, Wait]
            : action == Pause || action == Resume ? [Wait]
            : action == resetOffsets ? [Live, .. IsLive(arguments) ? [Wait] : Array.Empty<Option>()]
            : [];
        if (((Option[])[Live, Through, To, Wait]).Except(allowed).FirstOrDefault(IsGiven) is { } extra)
        {
            throw CommandException.Usage($"{extra.Name} cannot be used with {action.Name}.");
        }

        if ((action == Pause || action == Resume) && arguments.CommandResult.Command.Options
            .FirstOrDefault(option => option.Name is "--dry-run" && IsGiven(option)) is { } dryRun)
        {
            throw CommandException.Usage($"{dryRun.Name} cannot be used with {action.Name}.");
        }

        bool IsGiven(Option option) => arguments.GetResult(option) is { Implicit: false };
    }
}

/// <summary>Steers one running group.</summary>
internal sealed class SteeringRun(CommandContext context, KafkaAdmin admin, SteeringOptions options, ParseResult arguments)
    : IProgress<string>
{
    private const int MaxShownBytes = 200;

    private string? lastReport;

    public async Task<int> PauseAsync(string group, string[] topics, CancellationToken cancellation)
    {
        var paused = await WaitAsync(group, token => admin.Steering.PauseAsync(group, Parse(topics), this, token), cancellation);
        context.Done($"Group {group} is paused for {paused.Describe()}.", new { Group = group, Paused = $"{paused}" });
        return ExitCode.Ok;
    }

    public async Task<int> ResumeAsync(string group, string[] topics, CancellationToken cancellation)
    {
        var before = await admin.Steering.DescribeAsync(group, cancellation);
        var partitions = Parse(topics);
        var paused = await WaitAsync(group, token => admin.Steering.ResumeAsync(group, partitions, this, token), cancellation);
        var cancelled = before?.Move is { IsApplied: false } move && move.Offsets.Any(one => partitions.Contains(one.Partition))
            ? move.Request
            : null;
        context.Done(
            (cancelled is null ? "" : $"Cancelled '{cancelled}'. ")
            + (!paused.IsEmpty ? $"Group {group} stays paused for {paused.Describe()}."
                : before is null ? $"Group {group} is not paused."
                : $"Group {group} is resumed."),
            new { Group = group, Paused = $"{paused}", Cancelled = cancelled });
        return ExitCode.Ok;
    }

    public async Task<int> SkipAsync(string group, string[] topics, bool isDryRun, bool isSure, CancellationToken cancellation)
    {
        if (topics is not [var text] || text.StartsWith('!') || Parse(topics).Named.ToList() is not [{ Partitions.Count: 1 } named])
        {
            throw CommandException.Usage("--skip needs one partition, such as --topic orders:0.");
        }

        var partition = new TopicPartition(named.Topic, named.Partitions.Single());
        var plan = await admin.Steering.PlanSkipAsync(
            group, partition, arguments.GetValue(options.Through), arguments.GetValue(options.To), cancellation);
        var records = $"{DeletionPreview.Count(plan.Count, "record")} of {partition}";
        if (!context.IsJson)
        {
            Print(plan);
        }

        if (isDryRun)
        {
            context.Done($"Group {group} would skip {records}, and continue at offset {plan.To}.", Summarize(plan, isSkipped: false));
            return ExitCode.Ok;
        }

        await context.ConfirmAsync(
            plan.IsInterrupted ? $"Finish the interrupted skip of {records}?"
            : $"Skip {records} for group {group}, {(plan.CopyTopic is { } to ? $"after copying to {to}" : "without a copy")}?",
            isSure, cancellation);
        if (!await WaitAsync(group, token => admin.Steering.SkipAsync(plan, this, token), cancellation))
        {
            throw new CommandException(
                $"nothing was skipped, because the committed offset of {partition} has moved from {plan.From}. Check whether the "
                + "group is still stuck.");
        }

        context.Done(
            $"{(plan.IsInterrupted ? "Finished the interrupted skip. " : "")}Group {group} has skipped {records}, and continues at offset "
            + $"{plan.To}.{(plan.CopyTopic is { } topic ? $" Topic {topic} has the copies." : "")}",
            Summarize(plan, isSkipped: true));
        return ExitCode.Ok;
    }

    /// <summary>Runs an operation with <c>--wait-ms</c> as its limit, and shows its progress.</summary>
    public async Task<T> WaitAsync<T>(string group, Func<CancellationToken, Task<T>> operation, CancellationToken cancellation)
    {
        var waitMs = arguments.GetValue(options.Wait) ?? SteeringOptions.DefaultWaitMs;
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(waitMs > 0 ? int.CreateSaturating(waitMs) : throw CommandException.Usage("--wait-ms must be positive."));
        try
        {
            return await operation(limit.Token);
        }
        catch (OperationCanceledException) when (limit.IsCancellationRequested)
        {
            throw new CommandException(
                $"{(cancellation.IsCancellationRequested ? "interrupted" : $"timed out after {waitMs} ms")} before group {group} had "
                + $"finished the change{(lastReport is null ? "" : $" ({lastReport})")}. Run the command again to finish it; "
                + "groups describe shows the state.");
        }
        catch (KafkaException error) when (lastReport is not null)
        {
            throw new CommandException(
                $"{ErrorText.Of(error).TrimEnd('.')}. The group may stay paused: run the command again, or run groups resume.");
        }
        finally
        {
            context.EndProgress();
        }
    }

    void IProgress<string>.Report(string value)
    {
        lastReport = value;
        if (!context.IsJson)
        {
            context.Progress(Printable(value));
        }
    }

    private static PartitionSelection Parse(string[] topics)
    {
        try
        {
            return topics is [] ? PartitionSelection.All
                : Array.Exists(topics, string.IsNullOrWhiteSpace) ? throw new FormatException("the name is empty.")
                : PartitionSelection.Parse(string.Join(' ', topics));
        }
        catch (FormatException error)
        {
            throw CommandException.Usage($"--topic: {error.Message}");
        }
    }

    private static string Printable(string text) => string.Concat(text.Select(static one => char.IsControl(one) ? '.' : one));

    private static string? Excerpt(ReadOnlyMemory<byte>? bytes) => bytes is not { Span: var span } ? null
        : Encoding.UTF8.GetString(span[..Math.Min(span.Length, MaxShownBytes)]) + (span.Length > MaxShownBytes ? "..." : "");

    private static object Summarize(SkipPlan plan, bool isSkipped) => new
    {
        Group = plan.GroupId,
        plan.Partition.Topic,
        plan.Partition.Partition,
        plan.From,
        NewOffset = plan.To,
        plan.Count,
        plan.CopyTopic,
        Skipped = isSkipped,
        Records = plan.Records.Select(static record =>
            new { record.Offset, Timestamp = record.TimestampMs, Key = Excerpt(record.Key), Value = Excerpt(record.Value) }),
    };

    private void Print(SkipPlan plan)
    {
        context.Table(["#OFFSET", "KEY", "VALUE"], plan.Records.Select(static record => (string[])
        [
            record.Offset.ToString(CultureInfo.InvariantCulture), Printable(Excerpt(record.Key) ?? "-"),
            Printable(Excerpt(record.Value) ?? "-"),
        ]));
        if (plan.Count > plan.Records.Count)
        {
            context.Line($"... and {plan.Count - plan.Records.Count} more, up to offset {plan.To - 1}");
        }
    }
}
