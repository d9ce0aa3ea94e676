using System.Formats.Tar;
using System.IO.Compression;

namespace ActorBroker.Upgrade.Kept;

/// <summary>Makes the data directories of a version that are kept, with what clients saw in them: <c>VERSION.tar.gz</c> has <c>alone/data-1</c> and <c>cluster/data-1</c> to <c>3</c>, each with <c>view.txt</c> beside them.</summary>
internal static class Keeper
{
    private const string View = "view.txt";

    /// <summary>What is kept, with the number of nodes.</summary>
    public static (string Name, int Count)[] Clusters { get; } = [("alone", 1), ("cluster", 3)];

    public static async Task KeepAsync(string program, string work, Release release)
    {
        var kept = Directory.CreateDirectory(Path.Combine(work, "kept")).FullName;
        foreach (var (name, count) in Clusters)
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
            nodes.Stop();
            var place = Directory.CreateDirectory(Path.Combine(kept, name)).FullName;
            File.WriteAllText(Path.Combine(place, View), view);
            for (var id = 1; id <= count; id++)
            {
                File.Delete(Path.Combine(nodes.DataOf(id), ".actorbroker_status")); // An archive cannot hold a socket.
                Directory.Move(nodes.DataOf(id), Path.Combine(place, $"data-{id}"));
            }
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

    /// <summary>Unpacks the data of one of the <see cref="Clusters"/>.</summary>
    /// <param name="placeOf">Where the data of a node go.</param>
    /// <returns>What clients must see.</returns>
    public static string Unpack(string archive, string name, Func<int, string> placeOf)
    {
        var view = "";
        using var compressed = new GZipStream(File.OpenRead(archive), CompressionMode.Decompress);
        using var entries = new TarReader(compressed);
        while (entries.GetNextEntry() is { } entry)
        {
            var parts = entry.Name.Split('/', 3);
            if (parts[0] != name || entry.EntryType != TarEntryType.RegularFile)
            {
                continue;
            }

            if (parts[1] == View)
            {
                view = new StreamReader(entry.DataStream!).ReadToEnd();
                continue;
            }

            var to = Path.Combine(placeOf(int.Parse(parts[1]["data-".Length..])), parts[2]);
            Directory.CreateDirectory(Path.GetDirectoryName(to)!);
            entry.ExtractToFile(to, overwrite: false);
        }

        return view;
    }
}
