using System.Globalization;
using ActorBroker.Records;

namespace ActorBroker.FaultHarness;

/// <summary>Takes from the logs of a dead broker what a power failure may take: any part of what lies behind their recovery points.</summary>
internal static class UnflushedTails
{
    private const string MetadataTopic = "__cluster_metadata";
    private const string Checkpoint = "recovery-point-offset-checkpoint";

    /// <summary>Cuts each log with an even chance; the result says what, for the report. The metadata journal is flushed with each write and stays.</summary>
    public static string Cut(string dataDirectory, Random random)
    {
        var recoveryPoints = ReadCheckpoint(Path.Combine(dataDirectory, Checkpoint));
        var (logs, bytes) = (0, 0L);
        foreach (var folder in Directory.GetDirectories(dataDirectory).Where(static folder => !Path.GetFileName(folder).StartsWith(MetadataTopic, StringComparison.Ordinal)))
        {
            var lost = random.Next(2) == 0 ? CutNewest(folder, recoveryPoints.GetValueOrDefault(Path.GetFileName(folder)), random) : 0;
            logs += lost > 0 ? 1 : 0;
            bytes += lost;
        }

        return $"{bytes} unflushed bytes of {logs} logs are gone";
    }

    /// <summary>Cuts the newest segment somewhere behind the recovery point, maybe within a batch.</summary>
    private static long CutNewest(string folder, long recoveryPoint, Random random)
    {
        if (Directory.GetFiles(folder, "*.log").Order(StringComparer.Ordinal).LastOrDefault() is not { } segment)
        {
            return 0;
        }

        var bytes = File.ReadAllBytes(segment);
        var (flushed, end) = (0, 0);
        foreach (var entry in new BatchEntries(bytes))
        {
            end += entry.SizeInBytes;
            flushed = entry.LastOffset < recoveryPoint ? end : flushed;
        }

        if (end == flushed)
        {
            return 0;
        }

        var left = random.Next(flushed, end);
        using var file = new FileStream(segment, FileMode.Open, FileAccess.Write);
        file.SetLength(left);
        return end - left;
    }

    /// <summary>Offsets by folder name; lines of topic, partition and offset follow the version and their number.</summary>
    private static Dictionary<string, long> ReadCheckpoint(string file) => !File.Exists(file) ? [] : File.ReadLines(file).Skip(2).Select(static line => line.Split(' '))
        .ToDictionary(static words => $"{words[0]}-{words[1]}", static words => long.Parse(words[2], CultureInfo.InvariantCulture));
}
