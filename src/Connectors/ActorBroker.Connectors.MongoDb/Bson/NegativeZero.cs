using System.Globalization;
using System.Text.RegularExpressions;
using MongoDB.Bson;

namespace ActorBroker.Connectors.MongoDb.Bson;

/// <summary>The driver turns -0.0 into 0.0 when it builds a document, so another number replaces it until then.</summary>
internal static partial class NegativeZero
{
    public const double Marker = -1.2345678E-310;

    /// <summary>Returns Extended JSON with the marker for each negative zero.</summary>
    public static string Mark(string json) => !json.Contains("-0.0", StringComparison.Ordinal) ? json : ZeroOrLiteral().Replace(
        json, static match => match.Groups["zero"].Success ? Marker.ToString(CultureInfo.InvariantCulture) : match.Value);

    /// <summary>Replaces the markers in a value, and returns the value.</summary>
    public static BsonValue Restore(BsonValue value)
    {
        for (var i = 0; i < ((value as BsonDocument)?.ElementCount ?? (value as BsonArray)?.Count ?? 0); i++)
        {
            value[i] = Restore(value[i]);
        }

        return value switch
        {
            BsonDouble { Value: Marker } => new BsonDouble(double.NegativeZero),
            BsonJavaScriptWithScope script => new BsonJavaScriptWithScope(script.Code, Restore(script.Scope).AsBsonDocument),
            _ => value,
        };
    }

    // Strings and regular expressions are matched so that their content is skipped.
    [GeneratedRegex("""
        (?<zero>-0\.0(?=\s*(?:[,}\]]|\z)) | \{\s*"\$numberDouble"\s*:\s*"-0\.0"\s*\})
        | "(?>(?:[^"\\]+|\\.)*)"? | '(?>(?:[^'\\]+|\\.)*)'? | /(?>(?:[^/\\]+|\\.)*)/?
        """, RegexOptions.IgnorePatternWhitespace | RegexOptions.Singleline)]
    private static partial Regex ZeroOrLiteral();
}
