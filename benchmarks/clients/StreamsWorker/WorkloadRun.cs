namespace StreamsWorker;

/// <summary>One run of a workload, with the settings that all libraries share. KafkaStreamsWorker.java repeats them.</summary>
internal sealed record WorkloadRun(string Bootstrap, string StateDirectory, string Id, string Workload, string Input, bool IsExactlyOnce)
{
    public const int Partitions = 4;
    public const int WindowMs = 10_000;
    public const int CacheBytesPerTask = 4 << 20;
    public const string Table = "table";

    public string Output => $"{Id}-out";

    public int CommitIntervalMs => IsExactlyOnce ? 100 : 1000;
}
