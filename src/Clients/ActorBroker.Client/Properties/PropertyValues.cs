using System.Globalization;

namespace ActorBroker.Client;

/// <summary>Settings by their names in Java, whatever names they were given under. Errors name those.</summary>
internal sealed class PropertyValues
{
    private readonly Dictionary<string, Given> values = [];

    /// <exception cref="ClientPropertyException">A name is unknown.</exception>
    public PropertyValues(IEnumerable<KeyValuePair<string, string>> properties)
    {
        foreach (var (name, value) in properties)
        {
            var known = ClientPropertyNames.Synonyms.GetValueOrDefault(name, name);
            if (ClientPropertyNames.Connecting.Contains(known) || ClientPropertyNames.Records.Contains(known))
            {
                values[known] = new Given(name, value);
            }
            else if (!ClientPropertyNames.WithoutEffect.Contains(known))
            {
                IEnumerable<string> names = [.. ClientPropertyNames.Connecting, .. ClientPropertyNames.Records, .. ClientPropertyNames.Synonyms.Keys];
                throw new ClientPropertyException(name, $"is unknown; did you mean {ClientPropertyNames.Nearest(name, names).Name}?");
            }
        }
    }

    /// <summary>The first of these names that has a value.</summary>
    public string? FirstOf(Func<string, bool> isWanted) => values.Keys.FirstOrDefault(isWanted);

    /// <summary>The value; null when it is missing or empty.</summary>
    public string? Text(string name) => values.TryGetValue(name, out var one) && one.Value.Length > 0 ? one.Value : null;

    /// <summary>The value, which may be empty; null when it is missing.</summary>
    public string? TextOrEmpty(string name) => values.TryGetValue(name, out var one) ? one.Value : null;

    /// <summary>Returns a number. A duration is capped at <see cref="int.MaxValue"/>, because many of Java's are 64 bits wide.</summary>
    public int Number(string name, int otherwise) => name.EndsWith(".ms", StringComparison.Ordinal)
        ? (int)Math.Min(LongNumber(name, otherwise), int.MaxValue)
        : (int)LongNumber(name, otherwise, int.MaxValue);

    public long LongNumber(string name, long otherwise, long most = long.MaxValue) =>
        Text(name) is not { } text ? otherwise
        : long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number) && number >= -1 && number <= most ? number
        : throw Wrong(name,
            $"must be a number{(name.EndsWith(".ms", StringComparison.Ordinal) ? " of milliseconds" : "")}, found \"{text}\".");

    public bool Flag(string name, bool otherwise) => Text(name) is null ? otherwise : OneOf(name, otherwise, ("true", true), ("false", false));

    public T OneOf<T>(string name, T otherwise, params ReadOnlySpan<(string Word, T Value)> known)
    {
        if (Text(name) is not { } text)
        {
            return otherwise;
        }

        var words = new List<string>();
        foreach (var (word, value) in known)
        {
            if (word.Equals(text, StringComparison.OrdinalIgnoreCase))
            {
                return value;
            }

            words.Add(word);
        }

        throw Wrong(name, $"must be one of {string.Join(", ", words)}, found \"{text}\".");
    }

    /// <summary>What is wrong with a setting, under the name that it was given. Without its value, which may be a secret.</summary>
    public ClientPropertyException Wrong(string name, string problem, Exception? inner = null) => new(values.TryGetValue(name, out var one) ? one.Name : name, problem, inner);

    /// <summary>Runs what may find a value unusable.</summary>
    public T Try<T>(string name, Func<T> read)
    {
        try
        {
            return read();
        }
        catch (Exception problem) when (problem is FormatException or IOException or UnauthorizedAccessException)
        {
            throw Wrong(name, $"cannot be used: {problem.Message}", problem);
        }
    }

    /// <summary>A value with the name that it was given under.</summary>
    private sealed record Given(string Name, string Value);
}
