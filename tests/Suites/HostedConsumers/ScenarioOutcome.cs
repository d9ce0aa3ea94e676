using ActorBroker.Harness;

namespace HostedConsumersSuite;

/// <summary>What was produced, what the hosts' journals contain, and what reached the dead-letter topic.</summary>
internal sealed record ScenarioOutcome(List<Job> Input, List<JournalEntry> Journal, List<Job> DeadLetters, int Disturbances)
{
    public void Check(CheckReport report, string name, bool isGraceful)
    {
        var handled = Journal.Select(static entry => entry.Job).Where(static job => !job.IsDeadLetter).ToList();
        var repeated = handled.Concat(DeadLetters).CountBy(static job => job).Where(static job => job.Value > 1).ToList();
        var expected = Input.Where(static job => job.IsDeadLetter).ToList();
        Add("no record is lost", Input.Except(handled).Except(DeadLetters),
            $"{Input.Count} records, {Disturbances} disturbances, {repeated.Count} repeated");
        Add("dead letters are right", expected.Except(DeadLetters).Concat(DeadLetters.Except(expected)), $"{expected.Count} dead letters");
        Add("keys stay in order", OutOfOrder(), $"{Journal.Count} results");
        if (isGraceful)
        {
            Add("no record repeats", repeated.Select(static job => job.Key), "");
        }

        void Add(string check, IEnumerable<Job> offenders, string detail) =>
            report.Add($"{name}: {check}", expected.Count > 0 && !offenders.Any(), $"{detail} {string.Join(' ', offenders.Take(5))}");
    }

    /// <summary>Returns the jobs that started, on any host, before their predecessor had finished for the first time.</summary>
    private IEnumerable<Job> OutOfOrder()
    {
        var entries = Journal.ToLookup(static entry => entry.Job);
        var early = Pairs(Input.Where(static job => job.Kind != JobKind.Malformed))
            .Where(pair => entries[pair.Second].Any(entry => !entries[pair.First].Any(before => before.End <= entry.Start)));
        var swapped = Pairs(DeadLetters.Distinct()).Where(static pair => pair.First.Number > pair.Second.Number);
        return early.Concat(swapped).Select(static pair => pair.Second);
    }

    private static IEnumerable<(Job First, Job Second)> Pairs(IEnumerable<Job> jobs) =>
        jobs.GroupBy(static job => job.Key).SelectMany(static key => key.Zip(key.Skip(1)));
}
