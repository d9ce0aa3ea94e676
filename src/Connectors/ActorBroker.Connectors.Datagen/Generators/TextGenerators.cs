using System.Text;
using ActorBroker.Schemas;

namespace ActorBroker.Connectors.Datagen.Generators;

/// <summary>Generators for strings, with the hints <c>regex</c>, <c>length</c>, <c>prefix</c> and <c>suffix</c>.</summary>
internal static class TextGenerators
{
    private const int MaxAttempts = 20;

    public static ValueGenerator Create(AvroType type, GenerationHints hints, Action<string> warn)
    {
        var length = hints.Length(GenerationState.MaxBytes);
        var generate = hints.Text("regex") is { } pattern ? Matching(Parse(pattern, hints), length, hints, warn)
            : type.LogicalType == "uuid" && length is null ? Uuid
            : state => Letters(state.Random, (length ?? LengthRange.Default).Next(state.Random));
        var decorate = Decorator(hints);
        return state => state.Output.WriteString(decorate(generate(state)));
    }

    public static Func<string, string> Decorator(GenerationHints hints)
    {
        var (prefix, suffix) = (hints.Text("prefix"), hints.Text("suffix"));
        return text => prefix + text + suffix;
    }

    public static string Uuid(SeededRandom random)
    {
        // RFC 9562: version 4, variant 10.
        var bytes = random.NextBytes(16);
        (bytes[6], bytes[8]) = ((byte)((bytes[6] & 0x0F) | 0x40), (byte)((bytes[8] & 0x3F) | 0x80));
        return new Guid(bytes, bigEndian: true).ToString();
    }

    private static string Uuid(GenerationState state) => Uuid(state.Random);

    private static string Letters(SeededRandom random, int length) => string.Create(length, random, static (letters, random) =>
    {
        foreach (ref var letter in letters)
        {
            letter = (char)random.Next('a', 'z' + 1);
        }
    });

    private static PatternNode Parse(string pattern, GenerationHints hints)
    {
        try
        {
            return PatternParser.Parse(pattern);
        }
        catch (FormatException error)
        {
            throw hints.Error("regex", $"is invalid: {error.Message}");
        }
    }

    private static Func<GenerationState, string> Matching(
        PatternNode pattern, LengthRange? length, GenerationHints hints, Action<string> warn)
    {
        var (min, max) = (length?.Min ?? 0L, (length?.End - 1) ?? PatternNode.Unbounded);
        if (length is not null && (pattern.MaxLength < min || pattern.MinLength > max))
        {
            warn($"The hint length of {hints.Path} is ignored, because no match of its regex has such a length.");
            (min, max) = (0, PatternNode.Unbounded);
        }

        return state =>
        {
            // The lengths of a pattern can have gaps, as in (ab|cde)+, so an attempt can miss the range.
            var text = new StringBuilder();
            for (var attempt = 0; attempt == 0 || (attempt < MaxAttempts && (text.Length < min || text.Length > max)); attempt++)
            {
                pattern.Write(text.Clear(), state, min, max);
            }

            return text.ToString();
        };
    }
}
