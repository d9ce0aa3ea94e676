using System.Collections.Concurrent;
using ActorBroker.Connect.Offsets;

namespace ActorBroker.Connect.Runtime;

/// <summary>Serves a source task's calls.</summary>
internal sealed class WorkerSourceContext(TaskRun run, ConnectorSpec spec, SourceOffsetTable offsets) : SourceTaskContext
{
    private readonly ConcurrentDictionary<string, SourcePosition> yielded = [];
    private readonly RecordErrorPolicy errors = new(run, spec.Common);

    /// <summary>Makes a source that reconnects within this run resume after a batch, which may not be committed yet.</summary>
    public void Advance(IReadOnlyList<SourcePosition> positions)
    {
        foreach (var position in positions)
        {
            yielded[OffsetJson.IdOf(position.Partition)] = position;
        }
    }

    public override ValueTask<IReadOnlyDictionary<string, object?>?> GetOffsetAsync(
        IReadOnlyDictionary<string, object?> partition, CancellationToken cancellationToken) => new(
        yielded.TryGetValue(OffsetJson.IdOf(partition), out var position)
            ? position.Offset?.ToDictionary(static one => one.Key, static one => PositionMember.RoundTrip(one.Key, one.Value))
            : offsets.Find(partition));

    public override void SetProblem(string subject, string? problem) => run.SetProblem(subject, problem);

    public override void Report(string place, Exception cause)
    {
        try
        {
            errors.Skip(new ErrorStage(ErrorStage.TaskPoll, spec.Plugin.Entry.Name), cause, place, null, []);
        }
        catch (RecordFailedException failure)
        {
            throw new PermanentConnectException(failure.Message, failure);
        }
    }
}
