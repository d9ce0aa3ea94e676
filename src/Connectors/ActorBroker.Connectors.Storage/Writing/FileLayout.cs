using System.Globalization;
using System.Text.RegularExpressions;
using ActorBroker.Connect;
using ActorBroker.Connect.Data;
using ActorBroker.Connectors.Storage.Formats;

namespace ActorBroker.Connectors.Storage.Writing;

/// <summary>Which files a sink writes for a record, and how it names them.</summary>
internal sealed class FileLayout(StorageSinkOptions options, OutputFormat values)
{
    /// <summary>The smallest part that S3 accepts, other than a file's last.</summary>
    public const int MinPartBytes = 5 << 20;

    private static readonly ConnectSchema Header =
        ConnectSchema.Struct([new("key", ConnectSchema.String), new("value", ConnectSchema.String.Optional())]);

    private static readonly ConnectSchema HeaderList = ConnectSchema.Array(Header);

    private readonly string delimiter = options.FileDelimiter is { Length: > 0 } text && StoragePath.Escape("x" + text) == "x" + text
        ? text
        : throw new PluginSettingsException("file.delim", "The separator must be valid in a file name, such as + or _.");

    public StorageSinkOptions Options => options;

    public DirectoryPartitioner Partitioner { get; } = new(options);

    public string Root { get; } = StoragePath.Join(StoragePath.CheckSetting("topics.dir", options.TopicsDirectory));

    public OutputFormat? Keys { get; init; }

    public OutputFormat? Headers { get; init; }

    public string TombstoneDirectory { get; init; } = "";

    public bool ReportsIgnoredTombstones { get; init; }

    public bool NamesLastOffset { get; init; }

    public int PartBytes { get; init; } = 16 << 20;

    /// <summary>Lists the value, key and headers that are stored, each with its format.</summary>
    public void Split(ConnectRecord record, ConnectData value, List<(OutputFormat Format, ConnectData Data)> pieces)
    {
        pieces.Clear();
        if (value.Value is not null)
        {
            pieces.Add((values, value));
        }

        if (Keys is not null)
        {
            pieces.Add((Keys, record.Key.Value is null ? throw new ConnectDataException("store.kafka.keys needs a key.") : record.Key));
        }

        if (Headers is not null)
        {
            var headers = record.Headers.Select(static header => new ConnectStruct(Header, [header.Name, TextOf(header.Data)]));
            pieces.Add((Headers, new(HeaderList, headers.ToArray())));
        }
    }

    /// <summary>The name has the original topic, so that topics which a transform merges cannot overwrite each other.</summary>
    public string PathOf(string directory, SinkPartition origin, long first, long last, OutputFormat format) =>
        $"{directory}/{Stem(origin.Topic)}{origin.Partition}{Offset(first)}{(NamesLastOffset ? Offset(last) : "")}{format.Extension}";

    /// <summary>Returns the first name in a path after <see cref="Root"/>.</summary>
    public string TopicDirectoryOf(string path) => path[Root.Length..].TrimStart('/').Split('/')[0];

    public bool HasOwnExtension(string path) =>
        new[] { values, Keys, Headers }.Any(format => format is not null && path.EndsWith(format.Extension, StringComparison.Ordinal));

    /// <summary>Returns the partition and the last offset in a name, or null if it is not a file of the topic.</summary>
    public (SinkPartition Partition, long Offset)? ParseName(string name, string topic) => ParseName(name, topic, ^1);

    /// <summary>Returns the partition and the first offset in a name, or null if it is not a file of the topic.</summary>
    public (SinkPartition Partition, long Offset)? ParseFirstOffset(string name, string topic) => ParseName(name, topic, 0);

    private (SinkPartition Partition, long Offset)? ParseName(string name, string topic, Index which)
    {
        var number = $"{Regex.Escape(delimiter)}([0-9]+)";
        var match = Regex.Match(name, $"^{Regex.Escape(Stem(topic))}([0-9]+)(?:{number}){{{(NamesLastOffset ? 2 : 1)}}}(?:[.]|$)");
        return int.TryParse(match.Groups[1].ValueSpan, out var partition)
            && long.TryParse(match.Groups[2].Captures[which].ValueSpan, out var offset)
            ? (new(topic, partition), offset)
            : null;
    }

    private static string? TextOf(ConnectData header) => header.Value is null ? null : HeaderText.Of(header.Value);

    private string Stem(string topic) => StoragePath.Escape(topic) + delimiter;

    private string Offset(long offset) => delimiter + offset.ToString(CultureInfo.InvariantCulture).PadLeft(options.OffsetWidth, '0');
}
