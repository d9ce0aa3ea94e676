using System.Text.RegularExpressions;

namespace ActorBroker.Queues.Topology;

/// <summary>Rewrites the parts of RabbitMQ's regular expressions that .NET rejects or reads differently.</summary>
internal static partial class PcrePattern
{
    /// <exception cref="ArgumentException">The pattern has a POSIX class that is unknown or negated.</exception>
    public static string Translate(string pattern) => Token().Replace(pattern, static token => token.Value switch
    {
        @"\_" => "_",
        "(?P<" => "(?<",
        ['\\', 'Q', ..] => Regex.Escape(token.Groups["quoted"].Value),
        ['[', ..] => RangesOf(token.Value[2..^2]),
        var escape => escape,
    });

    private static string RangesOf(string name) => name switch
    {
        "alpha" => "A-Za-z",
        "alnum" => "A-Za-z0-9",
        "ascii" => @"\x00-\x7F",
        "blank" => @"\t\p{Zs}",
        "cntrl" => @"\x7F\x00-\x1F",
        "digit" => "0-9",
        "graph" => "!-~",
        "lower" => "a-z",
        "print" => " -~",
        "punct" => @"!-/:-@\[-`{-~",
        "space" => @"\s",
        "upper" => "A-Z",
        "word" => "_A-Za-z0-9",
        "xdigit" => "A-Fa-f0-9",
        _ => throw new ArgumentException($"the class [:{name}:] is not supported"),
    };

    [GeneratedRegex(@"\\Q(?<quoted>.*?)(?:\\E|$)|\\.|\[:\^?[a-z]+:\]|\(\?P<")]
    private static partial Regex Token();
}
