using System.Globalization;
using ActorBroker.Configuration;
using ActorBroker.Model.Text;

namespace ActorBroker.Cli.Declarations;

/// <summary>Typed access to a map in the file. Errors are <see cref="DeclarationException"/>s, and never quote a value.</summary>
internal sealed class DeclarationFields
{
    private readonly Dictionary<string, YamlValue> fields;

    /// <param name="what">The map's name in errors, such as "a topic".</param>
    public DeclarationFields(YamlValue map, string what, params string[] keys)
    {
        Line = map.Line;
        fields = map.Fields ?? throw Error($"{what} must be a map with the keys {string.Join(", ", keys)}.");
        foreach (var (key, value) in fields)
        {
            if (!keys.Contains(key))
            {
                // A key without a value can be the rest of an unquoted password.
                var shown = value.IsNull ? "" : $" \"{TextInput.Excerpt(key, 60)}\"";
                throw new DeclarationException(value.Line, $"unknown key{shown} in {what}. {Suggest(key, keys)}");
            }

            if (value.IsNull)
            {
                throw new DeclarationException(value.Line, $"{key} has no value. Add a value, or remove the key.");
            }
        }
    }

    public int Line { get; }

    public YamlValue? this[string key] => fields.GetValueOrDefault(key);

    /// <summary>Returns a setting's value as the cluster reports it, so that <c>3d</c> does not differ from <c>259200000</c>.</summary>
    public static string WithoutUnit(string name, string value, int line)
    {
        try
        {
            return Hocon.HoconUnits.ToPlainNumber(name, value);
        }
        catch (FormatException error)
        {
            throw new DeclarationException(line, error.Message);
        }
    }

    public static string Suggest(string name, IReadOnlyCollection<string> known) =>
        name.Contains('\u00A0') ? "Replace the non-breaking spaces with plain ones."
        : name.Length <= 100 && NearestName.Find(name, known) is { } nearest ? $"Did you mean {nearest}?"
        : known.Count <= 20 ? $"Expected one of {string.Join(", ", known)}."
        : "Check its spelling.";

    public static string Choose(YamlValue value, string key, IReadOnlyCollection<string> words) =>
        words.FirstOrDefault(word => word.Equals(value.Text, StringComparison.OrdinalIgnoreCase))
        ?? throw new DeclarationException(value.Line, $"{key} has an invalid value. {Suggest(value.Text ?? "", words)}");

    public DeclarationException Error(string message, string? key = null) => new(key is null ? Line : this[key]?.Line ?? Line, message);

    public string? Text(string key) => this[key] is not { } value ? null
        : value.Text is { Length: > 0 } text ? text
        : throw Error(value.Text is null ? $"{key} must be text. Quote it, or start it with | on its own line." : $"{key} is empty.", key);

    public string Name(string key) => Text(key) switch
    {
        null => throw Error($"{key} is required."),
        var name when name.Contains("${env:", StringComparison.Ordinal) =>
            throw Error($"{key} cannot use ${{env:NAME}}, which works only in passwords and connectors.", key),
        var name => name,
    };

    public int? Number(string key, int min, int max) => this[key] is not { } value ? null
        : value.Text is [not '0', ..] && int.TryParse(value.Text, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            && number >= min && number <= max ? number
        : throw Error($"{key} must be a whole number from {min} to {max}, in plain digits without leading zeros.", key);

    public string? Word(string key, params string[] words) => this[key] is { } value ? Choose(value, key, words) : null;

    public List<YamlValue>? Items(string key) => this[key] is not { } value ? null
        : value.Items ?? throw Error($"{key} must be a list. Start each entry with \"- \".", key);

    /// <summary>Reads one word or a list of words.</summary>
    public List<string>? Words(string key, params string[] words) => this[key] switch
    {
        null => null,
        { Items: [] } => throw Error($"{key} is empty.", key),
        var value => [.. (value.Items ?? [value]).Select(item => Choose(item, key, words)).Distinct()],
    };

    public Dictionary<string, T> Settings<T>(string key, Func<string, string, int, T> read) =>
        (this[key] is not { } map ? [] : map.Fields ?? throw Error($"{key} must be a map of names and values.", key)).ToDictionary(
            static setting => setting.Key,
            setting => read(
                setting.Key,
                setting.Value.Text ?? throw new DeclarationException(
                    setting.Value.Line,
                    setting.Value.IsNull ? "this setting has no value. Write \"\" for an empty value, and quote null."
                        : "this setting must be text. Quote it, and separate the items of a list with commas."),
                setting.Value.Line));
}
