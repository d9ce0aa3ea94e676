using System.Formats.Tar;
using System.IO.Compression;
using ActorBroker.Upgrade.Services;

namespace ActorBroker.Upgrade.Kept;

/// <summary>
/// Creates and unpacks the fixture of a release. <c>VERSION.tar.gz</c> has a folder for each cluster, with its nodes'
/// directories (<c>data-1</c> and so on) and what clients saw (<c>view.txt</c>).
/// </summary>
internal static class Keeper
{
    private const string View = "view.txt";

    /// <summary>Gets the clusters that hold <see cref="KeptData"/>, with their numbers of nodes.</summary>
    public static (string Name, int Count)[] Clusters { get; } = [("alone", 1), ("cluster", 3)];

    public static async Task KeepAsync(string program, string work, Release release)
    {
        var kept = Directory.CreateDirectory(Path.Combine(work, "kept")).FullName;
        foreach (var (name, count) in Release.All.Contains(release) ? Clusters : [])
        {
            var nodes = new Nodes(Path.Combine(work, name), count, Nodes.FreePort());
            await nodes.StartAsync(program, [.. KeptData.Settings, .. release.HasCommitLog ? PowerCut.Settings : []]);
            await KeptData.FillAsync(nodes.Bootstrap, (short)count);
            if (release.Level >= 33)
            {
                await KeptData.AddLevel33Async(nodes.Bootstrap);
            }

            var view = release.HasCommitLog
                ? await PowerCut.ApplyAsync(nodes, count)
                : await KeptView.TellAsync(nodes.Bootstrap, CancellationToken.None);
            Collect(nodes, Path.Combine(kept, name), view);
        }

        if (release.HasLinks)
        {
            await ServiceFixture.KeepAsync(program, work, release, kept);
        }

        if (release.HasQueues)
        {
            await QueueFixture.KeepAsync(program, work, release, kept);
        }

        if (release.HasMqtt)
        {
            await MqttFixture.KeepAsync(program, work, release, kept);
        }

        if (release.HasImports)
        {
            await ImportFixture.KeepAsync(program, work, release, kept);
        }

        if (release.HasLosses)
        {
            await LossFixture.KeepAsync(program, work, release, kept);
        }

        if (release.HasSteering)
        {
            await SteeringFixture.KeepAsync(program, work, release, kept);
        }

        if (release.HasEventGrid)
        {
            await EventGridFixture.KeepAsync(program, work, release, kept);
        }

        await using var file = File.Create(release.Fixture);
        await using var compressed = new GZipStream(file, CompressionLevel.SmallestSize);
        await using var archive = new TarWriter(compressed);

        // TarFile.CreateFromDirectory leaves out hidden files, such as the commit log.
        foreach (var path in Directory.GetFiles(kept, "*", SearchOption.AllDirectories))
        {
            await archive.WriteEntryAsync(path, Path.GetRelativePath(kept, path));
        }
    }

    /// <summary>Stops the nodes, and moves their data and every other folder next to it to <paramref name="destination"/>.</summary>
    public static void Collect(Nodes nodes, string destination, string view)
    {
        nodes.Stop();
        Directory.CreateDirectory(destination);
        File.WriteAllText(Path.Combine(destination, View), view);
        foreach (var folder in Directory.GetDirectories(nodes.Directory))
        {
            File.Delete(Path.Combine(folder, ".actorbroker_status")); // An archive cannot hold a socket.
            File.Delete(Path.Combine(folder, ".actorbroker_reserve"));
            Directory.Move(folder, Path.Combine(destination, Path.GetFileName(folder)));
        }
    }

    /// <summary>Unpacks the folder of one cluster into the directory of nodes that have not started yet.</summary>
    /// <returns>What clients must see.</returns>
    public static string Unpack(Release release, string name, Nodes nodes)
    {
        using var compressed = new GZipStream(File.OpenRead(release.Fixture), CompressionMode.Decompress);
        using var entries = new TarReader(compressed);
        while (entries.GetNextEntry() is { } entry)
        {
            if (entry.EntryType == TarEntryType.RegularFile && entry.Name.Split('/', 2) is [var folder, var path] && folder == name)
            {
                var destination = Path.Combine(nodes.Directory, path);
                Directory.CreateDirectory(Path.GetDirectoryName(destination)!);
                entry.ExtractToFile(destination, overwrite: false);
            }
        }

        return File.ReadAllText(Path.Combine(nodes.Directory, View));
    }
}
