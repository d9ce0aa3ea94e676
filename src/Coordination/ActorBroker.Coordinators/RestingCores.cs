using System.Diagnostics.CodeAnalysis;
using ActorBroker.Coordination;
using Akka.Actor;

namespace ActorBroker.Coordinators;

/// <summary>Ids of a coordinator that need no actor for now: one record tells all of each (<see cref="CoordinatorCore{TRecord, TReply}.AtRest"/>).</summary>
internal sealed class RestingCores<TRecord, TReply>(CoordinatorKind<TRecord, TReply> kind, CoordinatorDirectory directory, IActorRef coordinator)
    where TRecord : class
    where TReply : class
{
    private readonly Dictionary<string, TRecord> records = [];

    /// <summary>Lists show the id as before.</summary>
    public void Keep(CoreRests<TRecord> rests)
    {
        directory.Hand(rests.Id, rests.Owner, coordinator);
        records[rests.Id] = rests.Record;
    }

    /// <summary>Makes the core again.</summary>
    public bool TryWake(string id, [NotNullWhen(true)] out CoordinatorCore<TRecord, TReply>? core)
    {
        core = null;
        if (records.Remove(id, out var record))
        {
            core = kind.Create(id);
            core.Apply(record);
        }

        return core is not null;
    }

    public IEnumerable<CoordinatorCore<TRecord, TReply>> WakeAll()
    {
        foreach (var id in records.Keys.ToList())
        {
            if (TryWake(id, out var core))
            {
                yield return core;
            }
        }
    }

    public void Clear()
    {
        foreach (var id in records.Keys)
        {
            directory.Forget(id, coordinator);
        }

        records.Clear();
    }
}
