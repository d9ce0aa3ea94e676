using System.Text;
using ActorBroker.SchemaRegistry.Decisions;
using ActorBroker.SchemaRegistry.State;
using ActorBroker.Services.Runtime.State;

namespace Simulation;

/// <summary>Runs the schema registry's core on three nodes over a simulated partition. Every node believes that it is the writer.</summary>
internal sealed class RegistryWorld(int seed, Action<string>? trace = null)
{
    private const int Steps = 1000;

    private static readonly string[] Subjects = ["a", "b", "c", ":.x:a"];

    private readonly Random random = new(seed);
    private readonly StoredSchemaParser parser = new();
    private readonly RegistryState[] states = [new(), new(), new()];
    private readonly StateRead<RegistryState>?[] replays = new StateRead<RegistryState>?[3];
    private readonly List<Proposal> inFlight = [];
    private readonly List<Proposal> uncommitted = [];
    private readonly List<RegistryRecord> log = [];

    // The model is built from the responses alone, never from the records.
    private readonly Dictionary<(string Subject, int Version), (int Id, string Text, bool Deleted)> model = [];
    private readonly Dictionary<(string Context, int Id), string> issued = [];
    private LogTerm term = new(Guid.AllBitsSet, 0);
    private long highWatermark;

    public int Committed { get; private set; }

    public int Fenced { get; private set; }

    public void Run()
    {
        var foreignEnd = seed % 2 == 0 ? WriteForeignRecords() : 0;
        for (var step = 0; step < Steps; step++)
        {
            var node = random.Next(states.Length);
            Action action = random.Next(100) switch
            {
                < 40 => () => Read(node),
                < 55 => () => Propose(node),
                < 78 => Deliver,
                < 94 => Commit,
                < 98 => Compact,
                < 99 => ElectLeader,
                _ => () => (states[node], replays[node]) = (new(), null),
            };
            action();
        }

        Compact();
        (states[0], replays[0]) = (new(), null);
        while (states[0].Term != term)
        {
            Read(0);
        }

        Require(highWatermark > foreignEnd, "nothing was committed");
    }

    private static string TextOf(int size) => $$"""{"type":"fixed","name":"F","size":{{size}}}""";

    private static void Require(bool condition, string violation)
    {
        if (!condition)
        {
            throw new LawBrokenException($"schema registry: {violation}");
        }
    }

    /// <summary>Writes a record with Karapace's key order, and one that gives the same id to another schema.</summary>
    private long WriteForeignRecords()
    {
        foreach (var (subject, size) in new[] { ("a", 1), ("b", 2) })
        {
            var key = Encoding.UTF8.GetBytes($$"""{"subject":"{{subject}}","version":1,"magic":1,"keytype":"SCHEMA"}""");
            var value = Encoding.UTF8.GetBytes($$"""{"id":7,"schema":"{{TextOf(size).Replace("\"", "\\\"")}}"}""");
            log.Add(new(new(key), value, highWatermark++));
        }

        Register(SubjectName.Parse("a"), 1, 7, TextOf(1));
        return highWatermark;
    }

    private void Read(int node)
    {
        var replay = replays[node] ??= new(states[node], term, RegistryReplay.Edit);
        var records = log.Where(record => record.Offset >= replay.Position).Take(random.Next(1, 40))
            .Select(RegistryReplay.ToStateRecord).ToList();
        var next = records is [.., var last] ? last.Offset + 1 : highWatermark;
        if (replay.Accept(new(records, next, 0, highWatermark, records.Count < next - replay.Position)) is { } state)
        {
            (states[node], replays[node]) = (state, null);
            Check(state);
        }
    }

    private void Check(RegistryState state)
    {
        Require(state.BySubject.Count == model.Count, $"{state.BySubject.Count} versions at offset {state.Position}, not {model.Count}");
        foreach (var ((subject, number), expected) in model)
        {
            Require(
                state.Find(subject, number, deleted: true) is { } found && (found.Id, found.Content.Text, found.Deleted) == expected,
                $"version {number} of {subject} was lost or changed");
        }
    }

    private void Propose(int node)
    {
        var state = states[node];
        var (records, effect) = state.BySubject.IsEmpty || random.Next(5) < 2 ? DecideRegistration(state) : DecideDeletion(state);
        if (records.Count > 0)
        {
            inFlight.Add(new(node, RegistryBatch.Of(state, records, 0), effect));
        }
    }

    private (IReadOnlyList<RegistryRecord>, Action) DecideRegistration(RegistryState state)
    {
        var (subject, text) = (SubjectName.Parse(Subjects[random.Next(Subjects.Length)]), TextOf(random.Next(1, 8)));
        var (added, records) = SchemaRegistration.Decide(new(state, parser, subject, new(text), false, false), force: true);
        Require(records.Count > 0 || issued[(subject.Context, added.Id)] == text, $"id {added.Id} was returned for another schema");
        return (records, () => Register(subject, added.Version, added.Id, text));
    }

    private (IReadOnlyList<RegistryRecord>, Action) DecideDeletion(RegistryState state)
    {
        var target = state.BySubject[random.Next(state.BySubject.Count)];
        if (random.Next(3) > 0)
        {
            var (number, records) = SchemaDeletion.DeleteVersion(state, target.Name, target.Version, target.Deleted);
            return (records, () => Delete(target.Subject, [number], target.Deleted));
        }

        var permanent = !state.VersionsOf(target.Subject, deleted: false).Any();
        var decision = SchemaDeletion.DeleteSubject(state, target.Name, permanent);
        return (decision.Records, () => Delete(target.Subject, decision.Result, permanent));
    }

    private void Register(SubjectName subject, int number, int id, string text)
    {
        trace?.Invoke($"registered {subject} version {number} with id {id}");
        var holders = model.Where(entry => entry.Value.Text == text && SubjectName.Parse(entry.Key.Subject).Context == subject.Context)
            .ToList();
        Require(holders is [] ? issued.TryAdd((subject.Context, id), text) : holders[0].Value.Id == id, $"id {id} is reused or redundant");
        Require(model.TryAdd((subject.Full, number), (id, text, false)), $"version {number} of {subject} was assigned twice");
        foreach (var (key, old) in holders.Where(holder => holder.Key.Subject == subject.Full))
        {
            Require(old.Deleted && model.Remove(key), $"{subject} has id {id} twice");
        }
    }

    private void Delete(string subject, int[] numbers, bool permanent)
    {
        trace?.Invoke($"deleted {subject} versions {string.Join(", ", numbers)}, permanent: {permanent}");
        foreach (var number in numbers)
        {
            Require(model.Remove((subject, number), out var old) && old.Deleted == permanent, $"{subject} {number} was deleted twice");
            if (!permanent)
            {
                model[(subject, number)] = old with { Deleted = true };
            }
        }
    }

    /// <summary>Delivers any batch in flight, however old, and sometimes keeps a duplicate.</summary>
    private void Deliver()
    {
        if (inFlight.Count == 0)
        {
            return;
        }

        var proposal = inFlight[random.Next(inFlight.Count)];
        if (random.Next(5) > 0)
        {
            inFlight.Remove(proposal);
        }

        if (proposal.Batch.Term == term && proposal.Batch.Offset == (uncommitted.LastOrDefault()?.Batch.Next.Position ?? highWatermark))
        {
            uncommitted.Add(proposal);
        }
        else
        {
            Fenced++;
        }
    }

    private void Commit()
    {
        foreach (var (node, batch, effect) in uncommitted)
        {
            log.AddRange(batch.Records);
            highWatermark += batch.Records.Count;
            Committed++;
            effect();
            Check(batch.Next);

            // Otherwise the acknowledgement is lost, and the writer continues from its old state.
            states[node] = random.Next(3) > 0 ? batch.Advance(states[node]) : states[node];
        }

        uncommitted.Clear();
    }

    private void ElectLeader()
    {
        trace?.Invoke("new leader");
        term = term with { LeaderEpoch = term.LeaderEpoch + 1 };
        Array.Clear(replays);
        if (random.Next(2) == 0)
        {
            uncommitted.Clear();
        }
    }

    /// <summary>Tombstones outlive a load in progress, as delete.retention.ms ensures, but not a node that has stopped reading.</summary>
    private void Compact()
    {
        var end = highWatermark - random.Next(4);
        var dropsTombstones = Array.TrueForAll(replays, static replay => replay is null);
        var latest = log.Where(record => record.Offset < end).GroupBy(static record => record.Key, static (_, all) => all.Last())
            .Where(record => record.Value is not null || !dropsTombstones).Select(static record => record.Offset).ToHashSet();
        log.RemoveAll(record => record.Offset < end && !latest.Contains(record.Offset));
        trace?.Invoke($"compacted up to {end}");
    }

    private sealed record Proposal(int Node, RegistryBatch Batch, Action Effect);
}
