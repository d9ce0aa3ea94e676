using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using ActorBroker.Model;
using ActorBroker.Model.Metrics;
using ActorBroker.Storage.Compaction;
using ActorBroker.Storage.Files;
using ActorBroker.Storage.Reading;
using ActorBroker.Storage.Recovery;

namespace ActorBroker.Storage;

/// <summary>The figures of the journal, under the meter <see cref="MeterName"/>: it hears what happens to log directories, tells
/// another listener, and counts. Costs next to nothing while nobody listens. Any thread.</summary>
public sealed class StorageMetrics : IStorageListener, IDisposable
{
    public const string MeterName = "ActorBroker.Storage";

    private readonly IStorageListener inner;
    private readonly Meter meter;
    private readonly ConcurrentDictionary<string, bool> full = new();
    private readonly ConcurrentDictionary<string, bool> offline = new();
    private readonly Tally compactions;
    private readonly Tally compactionsFailed;
    private readonly Tally compactedBytes;
    private readonly Tally reclaimedBytes;
    private readonly Tally recordsDropped;
    private readonly Tally scrubbedBytes;
    private readonly Tally scrubRounds;
    private readonly Tally repairs;
    private readonly Tally repairsFailed;
    private long logsFound;
    private long logsLoaded;
    private long verifiedBytes;
    private long cutBytes;

    /// <param name="inner">Hears everything as well.</param>
    /// <param name="meters">Null for a meter that belongs to no node.</param>
    public StorageMetrics(IStorageListener? inner = null, NodeMeters? meters = null)
    {
        meter = (meters ?? new NodeMeters()).Create(MeterName);
        this.inner = inner ?? NullStorageListener.Instance;
        meter.CreateObservableGauge("actorbroker.storage.recovery.logs.found", () => Volatile.Read(ref logsFound), "{log}",
            "Logs found so far during startup");
        meter.CreateObservableGauge("actorbroker.storage.recovery.logs.loaded", () => Volatile.Read(ref logsLoaded), "{log}",
            "Logs opened so far during startup");
        meter.CreateObservableGauge("actorbroker.storage.recovery.verified", () => Volatile.Read(ref verifiedBytes), "By", "Bytes checked by recovery");
        meter.CreateObservableGauge("actorbroker.storage.recovery.cut", () => Volatile.Read(ref cutBytes), "By",
            "Bytes of incomplete writes truncated by recovery");
        meter.CreateObservableGauge("kafka.log.logmanager.offlinelogdirectorycount", () => offline.Count, description: "Data directories that failed");
        meter.CreateObservableGauge("actorbroker.storage.directories.full", () => full.Count, "{directory}", "Directories with less free space than the reserve");
        compactions = meter.CreateTally("actorbroker.storage.compactions", "{compaction}", "Logs that were compacted");
        compactionsFailed = meter.CreateTally("actorbroker.storage.compactions.failed", "{compaction}", "Compactions that failed");
        compactedBytes = meter.CreateTally("actorbroker.storage.compaction.read", "By", "Bytes of segments that were compacted");
        reclaimedBytes = meter.CreateTally("actorbroker.storage.compaction.reclaimed", "By", "Bytes reclaimed by compaction");
        recordsDropped = meter.CreateTally("actorbroker.storage.compaction.records.dropped", "{record}", "Records that compaction removed");
        scrubbedBytes =
            meter.CreateTally("actorbroker.storage.scrub.checked", "By", "Bytes whose checksums were verified in the background");
        scrubRounds = meter.CreateTally("actorbroker.storage.scrub.rounds", "{round}", "Completed scrub passes over all logs");
        repairs = meter.CreateTally("actorbroker.storage.repairs", "{span}", "Damaged spans that were replaced by another replica's bytes");
        repairsFailed = meter.CreateTally("actorbroker.storage.repairs.failed", "{span}",
            "Repair attempts that failed because no other replica had an intact copy");
    }

    /// <summary>Adds gauges of what an open log manager holds now.</summary>
    public void Observe(LogManager logs)
    {
        meter.CreateObservableGauge("actorbroker.storage.logs", () => logs.Logs.Count, "{log}", "Open logs");
        meter.CreateObservableGauge("actorbroker.storage.directories.cordoned",
            () =>
                logs.Directories.Count(directory => directory.State.IsCordoned), "{directory}",
                "Cordoned directories, which receive no new replicas");
        meter.CreateObservableGauge("actorbroker.storage.strays", () => logs.Directories.Sum(directory => directory.Strays.Count),
            "{directory}", "Stray replica directories that an operator should inspect");
        meter.CreateObservableGauge("actorbroker.storage.strays.size", () => logs.Directories.Sum(directory => directory.Strays.Bytes),
            "By", "Bytes in stray replica directories");
        meter.CreateObservableGauge("actorbroker.storage.files.open", () => logs.OpenFiles, "{file}", "Open log files");
        meter.CreateObservableGauge("actorbroker.storage.flush.waiting", () => logs.WaitingForSync, "{log}", "Logs waiting for an fsync");
        meter.CreateObservableGauge("actorbroker.storage.corrupt", () => logs.Logs.Sum(log => log.CorruptRanges.Count), "{batch}", "Known damage that is still part of a log");
        meter.CreateObservableGauge("actorbroker.storage.uncleanable", () => logs.Logs.Count(log => log.CompactionProblem is not null), "{log}", "Logs that cannot be compacted");
        meter.CreateObservableGauge("kafka.log.logmanager.logdirectoryoffline", () => OfDirectories(static state => state.IsOffline ? 1L : 0), description: "1 when the data directory failed, by logDirectory");
        meter.CreateDurations("kafka.log.logflushstats.logflushrateandtimems", "Milliseconds taken to flush a log to disk (fsync)",
            () => [new TaggedDurations(logs.FlushTimes)]);
        meter.CreateObservableGauge("actorbroker.storage.space.free", () => OfDirectories(static state => state.Space.AvailableBytes), "By", "Free bytes of the file system, by logDirectory");
        meter.CreateObservableGauge(
            "actorbroker.storage.space.full.after", () => OfDirectories(static state => state.Space.SecondsUntilFull(state.MinFreeBytes)), "s",
            "Estimated time until only the reserve is free, based on up to one day of usage; 10 years if free space is not "
            + "shrinking, by logDirectory");

        IEnumerable<Measurement<long>> OfDirectories(Func<DirectoryState, long> value) =>
            logs.Directories.Select(directory => new Measurement<long>(value(directory.State), new KeyValuePair<string, object?>("logDirectory", directory.Path)));
    }

    public void Compacted(in CompactionResult result)
    {
        compactions.Add(1);
        compactedBytes.Add(result.BytesBefore);
        reclaimedBytes.Add(result.BytesBefore - result.BytesAfter);
        recordsDropped.Add(result.RecordsDropped);
    }

    public void CompactionFailed() => compactionsFailed.Add(1);

    public void Scrubbed(long bytes) => scrubbedBytes.Add(bytes);

    public void ScrubRoundEnded() => scrubRounds.Add(1);

    public void DirectoryLoading(string path, int logs, bool wasCleanShutdown)
    {
        Interlocked.Add(ref logsFound, logs);
        inner.DirectoryLoading(path, logs, wasCleanShutdown);
    }

    public void LogLoaded(string path, TopicPartition partition, int loaded, int total, RecoveryReport? report)
    {
        Interlocked.Increment(ref logsLoaded);
        if (report is not null)
        {
            Interlocked.Add(ref verifiedBytes, report.ScannedBytes);
            Interlocked.Add(ref cutBytes, report.CutBytes);
        }
        inner.LogLoaded(path, partition, loaded, total, report);
    }

    public void DirectoryLoaded(string path) => inner.DirectoryLoaded(path);

    public void DirectoryOffline(string path, Exception error)
    {
        offline[path] = true;
        inner.DirectoryOffline(path, error);
    }

    public void DiskFullChanged(string path, bool isFull, long availableBytes)
    {
        if (isFull)
        {
            full[path] = true;
        }
        else
        {
            full.TryRemove(path, out _);
        }

        inner.DiskFullChanged(path, isFull, availableBytes);
    }

    public void DamageRepaired(TopicPartition partition, DamagedSpan span)
    {
        repairs.Add(1);
        inner.DamageRepaired(partition, span);
    }

    public void DamageRemains(TopicPartition partition, DamagedSpan span)
    {
        repairsFailed.Add(1);
        inner.DamageRemains(partition, span);
    }

    public void Warning(string message) => inner.Warning(message);

    internal bool Owns(Instrument instrument) => instrument.Meter == meter;

    public void Dispose() => meter.Dispose();
}
