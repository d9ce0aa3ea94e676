using System.Text.RegularExpressions;
using ActorBroker.Hocon;
using ActorBroker.Model.Security;
using ActorBroker.Model.Text;

namespace ActorBroker.Configuration;

/// <summary>The keys of azure.keys-file. A use reads the file again after a second. An invalid file leaves the keys unchanged.</summary>
internal sealed partial class AzureKeyFile(string path, TimeProvider time) : IKeySource
{
    private static readonly TimeSpan MaxAge = TimeSpan.FromSeconds(1);

    private readonly Lock gate = new();
    private volatile Reading? last;

    public event Action<string>? Failed;

    public string? Problem => Current.Problem;

    public IEnumerable<SharedAccessKey> All => Current.Keys.Values;

    private Reading Current => Recent ?? Reload();

    private Reading? Recent => last is { } reading && time.GetElapsedTime(reading.Timestamp) < MaxAge ? reading : null;

    public SharedAccessKey? Find(string name) => Current.Keys.GetValueOrDefault(name);

    /// <summary>Matches a line up to a comment that touches an unquoted value.</summary>
    [GeneratedRegex("""^(?>"[^"\n]*"|[^"#/\n]|/(?!/))*(?<=[A-Za-z0-9])//""", RegexOptions.Multiline)]
    private static partial Regex CutValue();

    private Reading Reload()
    {
        lock (gate)
        {
            if (Recent is { } recent)
            {
                return recent;
            }

            string? problem = null;
            var keys = Read(found => problem ??= $"{path}: {found}");
            if (problem is not null && problem != last?.Problem)
            {
                Failed?.Invoke(problem);
            }

            return last = new(problem is null ? keys : last?.Keys ?? [], problem, time.GetTimestamp());
        }
    }

    private Dictionary<string, SharedAccessKey> Read(Action<string> report)
    {
        try
        {
            var text = TextInput.ReadText(path);
            if (CutValue().Match(text) is { Success: true } cut)
            {
                report($"the // in line {text.AsSpan(0, cut.Index).Count('\n') + 1} would start a comment. Put the key in double quotes.");
            }

            if (!string.IsNullOrWhiteSpace(text))
            {
                return AzureKeysBinder.Parse(HoconDocument.Parse(HoconSource.In(Path.GetDirectoryName(path)!, text, "")), report);
            }

            // An editor empties a file before it writes it.
            report("the file is empty. Write {} for no keys.");
        }
        catch (HoconException error)
        {
            // The parser's message can quote a key.
            var line = error.Message.Split(':').FirstOrDefault(static part => part is not "" && part.All(char.IsAsciiDigit));
            report($"invalid HOCON{(line is null ? "" : $" in line {line}")}. Put each value in double quotes, as in app = \"KEY\".");
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            report(error.Message);
        }

        return [];
    }

    private sealed record Reading(Dictionary<string, SharedAccessKey> Keys, string? Problem, long Timestamp);
}
