using System.Text.RegularExpressions;
using ActorBroker.Connect;

namespace ActorBroker.Connectors.Postgres.Types;

/// <exception cref="ConnectDataException">The schema cannot hold the value.</exception>
internal delegate object PgTextParser(ReadOnlySpan<char> text);

/// <summary>Converts the text form of a PostgreSQL type, which both snapshots and the stream use.</summary>
/// <param name="ZeroText">The text form of the type's neutral value.</param>
internal sealed partial record PgMapping(ConnectSchema Schema, PgTextParser Parse, string ZeroText)
{
    /// <summary>Gets the value of a required column that PostgreSQL did not send.</summary>
    public object Fallback { get; init; } = Parse(ZeroText);

    /// <summary>Gets the replacement for an unchanged TOAST value.</summary>
    public object? Placeholder { get; init; }

    /// <summary>Gets whether a column's default becomes the schema's.</summary>
    public bool HasDefaults { get; init; } = true;

    public static ConnectSchema Named(ConnectSchema schema, string name) => schema with { Name = "io.debezium." + name, Version = 1 };

    /// <summary>Returns a value for a variant of its schema. A struct refers to its schema, so it is copied.</summary>
    public static object Bind(object value, ConnectSchema schema) =>
        value is ConnectStruct other && !ReferenceEquals(other.Schema, schema) ? new ConnectStruct(schema, other.Values.ToArray()) : value;

    public PgMapping Optional() => this with
    {
        Schema = Schema.Optional(),
        Parse = text => Bind(Parse(text), Schema.Optional()),
        Placeholder = Bind(Placeholder ?? Fallback, Schema.Optional()),
    };

    /// <summary>Returns the value of a literal, the neutral value for a function call, and null for other expressions.</summary>
    public object? DefaultOf(string? expression)
    {
        if (!HasDefaults || expression is null)
        {
            return null;
        }

        if (FunctionCall().IsMatch(expression))
        {
            return Parse(ZeroText);
        }

        try
        {
            return Literal().Match(expression) is { Success: true } literal ? Parse(literal.Groups["text"].Value.Replace("''", "'")) : null;
        }
        catch (Exception error) when (error is ConnectDataException or FormatException or OverflowException or ArgumentException)
        {
            // The literal has another type, which PostgreSQL casts on insertion.
            return null;
        }
    }

    [GeneratedRegex("""^\(*([\w."]+\(|CURRENT_DATE|CURRENT_TIME|LOCALTIME)""")]
    private static partial Regex FunctionCall();

    [GeneratedRegex("""^('(?<text>([^']|'')*)'(::[^']+)?|(?<text>[\w.]+))$""", RegexOptions.ExplicitCapture)]
    private static partial Regex Literal();
}
