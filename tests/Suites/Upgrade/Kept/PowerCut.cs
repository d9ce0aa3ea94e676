namespace ActorBroker.Upgrade.Kept;

/// <summary>Leaves data directories as a power cut would: some acknowledged records exist only in the commit log.</summary>
internal static class PowerCut
{
    /// <summary>Makes a single node sync as a cluster does, and keeps the commit log small enough for a fixture.</summary>
    public static string[] Settings { get; } = ["topics.defaults.flush.mode=group-commit", "storage.commit-log-bytes=4MiB"];

    /// <summary>Appends to several partitions at a time, kills the nodes, and drops from the segments what was not synced.</summary>
    /// <returns>What clients saw before the power cut.</returns>
    public static async Task<string> ApplyAsync(Nodes nodes, int count)
    {
        await KeptData.AppendToAllCodecsAsync(nodes.Bootstrap);
        var view = await KeptView.TellAsync(nodes.Bootstrap, CancellationToken.None);
        nodes.Kill();
        foreach (var directory in Enumerable.Range(1, count).Select(nodes.DataOf))
        {
            File.Delete(Path.Combine(directory, ".actorbroker_boot"));
            DropUnsyncedTails(directory);
        }

        return view;
    }

    private static void DropUnsyncedTails(string directory)
    {
        const int tailBytes = 64;
        byte[] commitLog = [.. Directory.GetFiles(directory, ".actorbroker_commit_*").SelectMany(File.ReadAllBytes)];
        var unsynced = Directory.GetDirectories(directory, $"{KeptData.Codecs}-*").SelectMany(static log => Directory.GetFiles(log, "*.log"))
            .Where(segment => commitLog.AsSpan().IndexOf(File.ReadAllBytes(segment).AsSpan(^tailBytes)) >= 0).ToList();
        if (unsynced.Count == 0)
        {
            throw new InvalidOperationException($"The commit log of {directory} holds no segment's tail, so the fixture would not test it.");
        }

        foreach (var segment in unsynced)
        {
            using var file = File.OpenWrite(segment);
            file.SetLength(file.Length - tailBytes);
        }
    }
}
