using System.Buffers;
using System.Text;
using ActorBroker.Connect;

namespace ActorBroker.Connectors.Storage.Writing;

/// <summary>Builds paths, which are relative to the bucket or to the HDFS URL.</summary>
internal static class StoragePath
{
    private const int MaxPathBytes = 1024;
    private const int MaxSegmentBytes = 255;

    // The characters that Hive escapes in partition values, so that query engines restore them.
    private static readonly SearchValues<char> Reserved =
        SearchValues.Create([.. Enumerable.Range(0, ' ').Select(static code => (char)code), .. "\"#%'*/:=?\\\u007F{[]^"]);

    /// <summary>Turns text from a record into exactly one path segment.</summary>
    public static string Escape(string text) => text switch
    {
        "." or ".." => text.Replace(".", "%2E"),
        _ when !text.AsSpan().ContainsAny(Reserved) => text,
        _ => string.Concat(text.Select(static letter => Reserved.Contains(letter) ? $"%{(int)letter:X2}" : letter.ToString())),
    };

    public static string Join(params ReadOnlySpan<string?> parts) =>
        string.Join('/', string.Join('/', parts).Split('/', StringSplitOptions.RemoveEmptyEntries));

    public static string FileName(string path) => path[(path.LastIndexOf('/') + 1)..];

    public static string CheckSetting(string setting, string path) =>
        path.Split('/').Any(static segment => segment is "." or "..") || path.Any(char.IsControl)
            ? throw new PluginSettingsException(setting, "The path must not contain '.', '..' or control characters.")
            : path;

    public static void CheckLength(string path)
    {
        if (Encoding.UTF8.GetByteCount(path) > MaxPathBytes
            || path.Split('/').Any(static segment => Encoding.UTF8.GetByteCount(segment) > MaxSegmentBytes))
        {
            throw new ConnectDataException($"The record's path exceeds {MaxPathBytes} bytes, or {MaxSegmentBytes} bytes in one name.");
        }
    }
}
