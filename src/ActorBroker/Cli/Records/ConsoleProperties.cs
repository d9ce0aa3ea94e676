using System.CommandLine;
using ActorBroker.Cli.Options;
using ActorBroker.Configuration;
using ActorBroker.Model.Text;

namespace ActorBroker.Cli.Records;

/// <summary>The <c>--property key=value</c> options of produce and consume.</summary>
internal sealed class ConsoleProperties
{
    private readonly Dictionary<string, string> values;

    /// <exception cref="CommandException">A property is none of those known.</exception>
    private ConsoleProperties(IEnumerable<Property> properties, IReadOnlyCollection<string> known)
    {
        values = [];
        foreach (var property in properties)
        {
            if (!known.Contains(property.Name))
            {
                var place = property.Line == 0 ? "--property" : $"{property.Source}, line {property.Line}";
                throw CommandException.Usage($"{place}: unknown property {TextInput.Excerpt(property.Name)}; expected one of "
                    + $"{string.Join(", ", known)}. Pass client settings with --command-property.");
            }

            values[property.Name] = property.Value;
        }
    }

    /// <param name="file">A file whose properties count less than <paramref name="single"/> ones.</param>
    public static ConsoleProperties Read(ParseResult arguments, Option<string?> file, Option<string[]> single, IReadOnlyCollection<string> known)
    {
        var read = arguments.GetValue(file) is { } path ? PropertiesFile.Read(path) : [];
        foreach (var property in read.Where(static one => one.Pitfall is not null))
        {
            arguments.InvocationConfiguration.Error.WriteLine($"WARN: {property.Label}: {property.Pitfall}");
        }

        var given = arguments.GetRequiredValue(single).Select(static text => CommonOptions.Assignment(text, "--property"));
        return new ConsoleProperties(read.Concat(given.Select(static pair => new Property(pair.Key, pair.Value, 0))), known);
    }

    /// <summary>Sets a property from an option, unless the option is missing or the property is already set.</summary>
    public ConsoleProperties WithDefault(string name, string? value)
    {
        if (value is not null)
        {
            values.TryAdd(name, value);
        }

        return this;
    }

    public bool Flag(string name, bool otherwise = false) => values.TryGetValue(name, out var value) ? value.Trim().Equals("true", StringComparison.OrdinalIgnoreCase) : otherwise;

    /// <summary>A text in which \t and \n stand for the characters.</summary>
    public string Text(string name, string otherwise) => values.TryGetValue(name, out var value) ? value.Replace("\\t", "\t").Replace("\\n", "\n") : otherwise;

    public string? Optional(string name) => values.GetValueOrDefault(name);
}
