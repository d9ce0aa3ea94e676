using System.Globalization;
using ActorBroker.Hocon;

namespace ActorBroker.Configuration;

/// <summary>A valid value in the form that Akka.NET reads.</summary>
/// <param name="Text">Null to keep the default.</param>
/// <param name="Warning">Why <paramref name="Text"/> differs in meaning from what the user wrote; null if it does not.</param>
internal readonly record struct AkkaValue(string? Text, string? Warning = null);

/// <summary>
/// The syntax and the range of a key's values. Durations, sizes and switches accept the forms of both parsers. A number outside the
/// range becomes the nearest limit, because Akka.NET accepts many such numbers and then never completes a start.
/// </summary>
/// <param name="Expected">Completes the phrase "expected".</param>
/// <param name="Read">Returns null for an invalid value.</param>
internal sealed record AkkaValueRule(string Expected, Func<string, AkkaValue?> Read)
{
    /// <summary>The longest time that all of .NET's timers accept.</summary>
    private const string MaxTimer = "24d";

    public static AkkaValueRule Switch { get; } = new("on or off", static text => text.ToLowerInvariant() switch
    {
        "on" or "true" or "yes" => new("on"),
        "off" or "false" or "no" => new("off"),
        _ => null,
    });

    public static AkkaValueRule Text { get; } = new("a string", static text => new(text));

    public static AkkaValueRule Class { get; } =
        new("the name of a class in this program, as \"Type, Assembly\"", static text => IsClass(text) ? new(text) : null);

    public static AkkaValueRule Duration(string min, string max = MaxTimer) =>
        Range("a duration such as 500ms, 10s or 5 minutes", Milliseconds, min, max, "ms");

    public static AkkaValueRule Size(string min, string max) =>
        Range("a size such as 512, 64 KiB or 10 MiB",
            static text => HoconUnits.TryBytes(text, out var bytes) ? bytes : null, min, max, "b");

    public static AkkaValueRule Count(int min, int max = int.MaxValue) =>
        Range("a whole number", static text => long.TryParse(text, CultureInfo.InvariantCulture, out var n) ? n : null, $"{min}", $"{max}");

    public static AkkaValueRule Fraction(int max) => Range("a number", Real, "0", $"{max}");

    public static AkkaValueRule Choice(params string[] words) => new(string.Join(", ", words.Where(static word => word is not "")), text =>
        Array.Find(words, word => word.Equals(text, StringComparison.OrdinalIgnoreCase)) is { } word ? new(word) : null);

    public static bool IsClass(string name)
    {
        try
        {
            return name is not "" && (Type.GetType(name) ?? Type.GetType($"{name}, Akka")) is not null;
        }
        catch (Exception error) when (error is IOException or ArgumentException or BadImageFormatException or TypeLoadException)
        {
            return false;
        }
    }

    /// <summary>Returns a rule that accepts the values of both, and prefers this one.</summary>
    public AkkaValueRule Or(AkkaValueRule other) => new($"{Expected}, or {other.Expected}", text => Read(text) ?? other.Read(text));

    public AkkaValueRule OrEmpty() => this with { Read = text => text is "" ? new("") : Read(text) };

    public AkkaValueRule OrOff() => new($"{Expected}, or off", text => Switch.Read(text) is { Text: "off" } off ? off : Read(text));

    public AkkaValueRule OrInfinite() => this with { Read = text => IsInfinite(text) ? new("infinite") : Read(text) };

    private static AkkaValueRule Range(string expected, Func<string, double?> parse, string min, string max, string unit = "")
    {
        return new(expected, text => parse(text) switch
        {
            null => null,
            var number when text.Contains(',') && Math.Clamp(number.Value, parse(min)!.Value, parse(max)!.Value) is var used =>
                new(Format(used), $"a comma groups digits, so the node uses {Format(used)}. Write a fraction with a point."),
            var number when number < parse(min) => new(Format(parse(min)), $"{text} is too low to run with, so the node uses {min}."),
            var number when number > parse(max) => new(Format(parse(max)), $"{text} is too high to run with, so the node uses {max}."),
            var number => new(Format(number)),
        });

        string Format(double? number) => number!.Value.ToString("0.######", CultureInfo.InvariantCulture) + unit;
    }

    private static double? Milliseconds(string text)
    {
        var number = IsInfinite(text) ? double.MaxValue
            : HoconUnits.TryDuration(text, out var duration) ? duration.TotalMilliseconds
            : Real(text);
        return number >= 0 ? number : null;
    }

    private static double? Real(string text) =>
        double.TryParse(text, CultureInfo.InvariantCulture, out var number) && double.IsFinite(number) ? number : null;

    private static bool IsInfinite(string text) => text.Equals("infinite", StringComparison.OrdinalIgnoreCase);
}
