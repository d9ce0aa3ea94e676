using System.Collections;
using ActorBroker.Records;
using ActorBroker.Services.Runtime.State;

namespace Simulation;

/// <summary>A state with one value for each key of one byte. Values are compared by reference.</summary>
internal sealed record SimState(LogTerm Term, long Position, byte[]?[] Values) : ITopicState<SimState>
{
    public const int Keys = 4;

    public static SimState Empty { get; } = new(default, 0, new byte[Keys][]);

    public static StateEditor<SimState> Edit(SimState state)
    {
        byte[]?[] values = [.. state.Values];
        return new(record => values[record.Key![0]] = record.Value, (position, _) => new(state.Term, position, values));
    }

    public SimState Restart(LogTerm term) => Empty with { Term = term };
}

/// <summary>One process's state topic. Its operations are coroutines that yield wherever the real ones wait for the network.</summary>
internal sealed class SimStateNode(SimStateLog log, Random random)
{
    private LogTerm metadata = log.Term;
    private bool isReading;
    private bool isReplaying;
    private bool isWriting;

    public SimState State { get; private set; } = SimState.Empty;

    /// <summary>Gets or sets whether the node receives no metadata, and reaches no leader but a former one.</summary>
    public bool IsIsolated { get; set; }

    public void Crash() => log.Replays -= isReplaying ? 1 : 0;

    public IEnumerable Read()
    {
        var (acknowledged, truncations) = (log.HighWatermark, log.Truncations);
        while (isReading)
        {
            yield return null;
        }

        isReading = true;
        SimState? next = null;
        while (next is null)
        {
            yield return null;
            metadata = IsIsolated || random.Next(3) == 0 ? metadata : log.Term;
            if (IsIsolated || metadata != log.Term)
            {
                continue; // The leader does not confirm.
            }

            var read = new StateRead<SimState>(State, metadata, SimState.Edit);
            (isReplaying, log.Replays) = (true, log.Replays + 1);
            do
            {
                yield return null;
                next = read.Accept(log.Fetch(metadata, read.Position));
            }
            while (next is null && random.Next(50) > 0);
            (isReplaying, log.Replays) = (false, log.Replays - 1);
        }

        yield return null;
        (State, isReading) = (next, false);
        SimStateLog.Require(next.Position >= acknowledged || truncations != log.Truncations, "a read missed an acknowledged write");
        SimStateLog.Require(next.Values.SequenceEqual(log.ValuesAt(next.Term, next.Position)), "a read returned values that never existed");
    }

    /// <summary>Appends the changes that a function derives from the latest state, and decides again after a conflict.</summary>
    public IEnumerable Write(Func<SimState, List<(int Key, byte[]? Value)>> decide)
    {
        while (isWriting)
        {
            yield return null;
        }

        isWriting = true;
        foreach (var step in Read())
        {
            yield return step;
        }

        for (var outcome = BatchOutcome.Lost; outcome == BatchOutcome.Lost && decide(State) is [_, ..] changes;)
        {
            var (id, truncations) = (new RecordHeader("write", BitConverter.GetBytes(random.NextInt64())), log.Truncations);
            var batch = new SimStateBatch(State, [.. changes.Select(change => new StateRecord([(byte)change.Key], change.Value, 0, id))]);
            var append = new StateAppend(State.Term, State.Position, batch.Records[0]);
            for (outcome = BatchOutcome.Open; outcome is BatchOutcome.Open or BatchOutcome.Taken;)
            {
                if (outcome == BatchOutcome.Open && !IsIsolated)
                {
                    log.Send(batch);
                }

                foreach (var step in Read())
                {
                    yield return step;
                }

                outcome = append.Check(State.Term, State.Position);
                yield return null;
                outcome = outcome == BatchOutcome.Taken ? append.Check(log.Fetch(metadata, append.Offset)) : outcome;
            }

            batch.IsGivenUp = outcome == BatchOutcome.Lost;
            SimStateLog.Require(
                outcome == BatchOutcome.Unknown || truncations != log.Truncations || batch.IsCommitted != batch.IsGivenUp,
                batch.IsCommitted ? "a committed change was decided again" : "a change was acknowledged, but not committed");
        }

        isWriting = false;
    }
}
