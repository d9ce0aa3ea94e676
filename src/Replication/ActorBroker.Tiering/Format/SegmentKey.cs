using System.Buffers.Text;
using System.Globalization;
using ActorBroker.Model;

namespace ActorBroker.Tiering.Format;

/// <summary>Names a topic's folder in the store. The id separates a topic from earlier ones and from those of other clusters.</summary>
internal readonly record struct TopicKey(string Name, TopicId Id)
{
    private const int IdLength = 22;

    /// <summary>Keeps a folder name within the 255 bytes that file systems allow.</summary>
    private const int MaxNameLength = 200;

    public string Folder => $"{PrefixOf(Name)}{Id}/";

    public string Manifest => Folder + "topic.json";

    /// <summary>Returns what the folders of all topics with a name start with.</summary>
    public static string PrefixOf(string name) => name[..Math.Min(name.Length, MaxNameLength)] + '-';

    /// <summary>Returns the topic of a folder, or null for a foreign folder. A long name is truncated.</summary>
    public static TopicKey? Parse(string folder) =>
        folder.TrimEnd('/') is { Length: > IdLength + 1 } text && text[^(IdLength + 1)] == '-' && ParseId(text[^IdLength..]) is { } id
            ? new TopicKey(text[..^(IdLength + 1)], id)
            : null;

    public static TopicId? ParseId(string text) => Base64Url.IsValid(text) && TopicId.TryParse(text, out var id) ? id : null;

    public string FolderOf(int partition) => $"{Folder}{partition}/";

    public string OffsetsOf(int partition) => FolderOf(partition) + "offsets.json";

    public string MarkersOf(int partition) => FolderOf(partition) + "markers.json";
}

/// <summary>Names the two objects of a remote segment.</summary>
/// <param name="Id">Unique for each upload attempt, so that no attempt overwrites another.</param>
internal readonly record struct SegmentKey(TopicKey Topic, int Partition, Offset BaseOffset, Guid Id)
{
    public string Log => Stem + ".log";

    public string Manifest => Stem + ".manifest";

    private string Stem => $"{Topic.FolderOf(Partition)}{BaseOffset.Value:D20}-{Id:N}";

    /// <summary>Returns the segment that an object belongs to, or null for any other object.</summary>
    public static SegmentKey? Parse(string key) =>
        key.Split('/') is [var folder, var index, var file] && file.Split('-', '.') is [var first, var attempt, "log" or "manifest"]
        && TopicKey.Parse(folder) is { } topic
        && int.TryParse(index, NumberStyles.None, CultureInfo.InvariantCulture, out var partition)
        && long.TryParse(first, NumberStyles.None, CultureInfo.InvariantCulture, out var offset)
        && Guid.TryParseExact(attempt, "N", out var id)
            ? new SegmentKey(topic, partition, new Offset(offset), id)
            : null;
}
