namespace ActorBroker.FaultHarness;

/// <summary>
/// Kafka's LogCompactionTester writes updates and deletions to a new topic, and compares each key's last value with what it reads back.
/// A message is one run of the tool. It is acknowledged if the values agree, and compaction had removed some records.
/// </summary>
internal sealed class CompactionTesterWorkload(Nodes nodes) : Workload("compaction-tester")
{
    protected override Promise Promise => new() { HasReceivers = false };

    public override IEnumerable<int> LanesOf(IReadOnlyList<int> available) => [0];

    public override Task CreateAsync() => Task.CompletedTask;

    public override Task RunAsync(CancellationToken stop) => SuperviseAsync("tester", () => TestAsync(stop), TimeSpan.Zero, stop);

    private async Task TestAsync(CancellationToken stop)
    {
        var run = History.Send(lane: 0);
        var (hasCompacted, isVerified) = (false, false);
        string[] arguments = ["--bootstrap-server", nodes.Bootstrap, "--messages", "1000000", "--percent-deletes", "10", "--sleep", "4"];
        await KafkaToolProcess.RunAsync("LogCompactionTester", arguments, OnLine, stop);
        if (hasCompacted && isVerified)
        {
            History.Acknowledge(run);
        }

        void OnLine(string line)
        {
            hasCompacted |= line.Contains("% reduction", StringComparison.Ordinal) && !line.Contains("(0.0%", StringComparison.Ordinal);
            isVerified |= line.Contains("Data verification is completed", StringComparison.Ordinal);
            if (line.Contains("Data validation failed", StringComparison.Ordinal))
            {
                History.Add(new(EntryKind.Reported, $"run {run}: {line}"));
            }
        }
    }
}
