using System.Text.RegularExpressions;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Client;

/// <summary>Resolves the subscription of a classic group's member, whose coordinator does not evaluate patterns.</summary>
internal sealed class TopicFinder(ClusterClient cluster, TopicSubscription subscription)
{
    private const int MaxAgeMs = 30_000;

    private static readonly Dictionary<string, string> AsciiClasses = new()
    {
        ["alnum"] = "0-9A-Za-z", ["alpha"] = "A-Za-z", ["digit"] = "0-9", ["lower"] = "a-z", ["upper"] = "A-Z", ["word"] = "0-9A-Za-z_",
        ["xdigit"] = "0-9A-Fa-f", ["punct"] = @"._\-",
    };

    private readonly Regex? pattern = subscription.Pattern is { } text ? Compile(text) : null;
    private long dueAt = long.MinValue;

    /// <summary>Gets the named topics, and those that matched at the last update.</summary>
    public IReadOnlyList<string> Topics { get; private set; } = subscription.Topics;

    /// <summary>Lists the cluster's topics if that is due, and returns whether <see cref="Topics"/> has changed.</summary>
    public async Task<bool> UpdateAsync(CancellationToken cancellation)
    {
        if (pattern is null || Environment.TickCount64 < dueAt)
        {
            return false;
        }

        var connection = await cluster.ConnectAnyAsync(cancellation).ConfigureAwait(false);
        var response = await connection.SendAsync<MetadataResponse>(new MetadataRequest { Topics = null }, cancellation)
            .ConfigureAwait(false);
        dueAt = Environment.TickCount64 + Math.Min((uint)cluster.Options.MetadataMaxAgeMs, MaxAgeMs);
        var earlier = Topics;
        Topics =
        [
            .. response.Topics.Where(topic => topic is { IsInternal: false, Name: { } name } && pattern.IsMatch(name))
                .Select(static topic => topic.Name!).Union(subscription.Topics).Order(StringComparer.Ordinal),
        ];
        return !Topics.SequenceEqual(earlier);
    }

    /// <summary>Translates the parts of RE2's syntax that .NET lacks: quoted text, named groups and ASCII classes.</summary>
    private static Regex Compile(string re2)
    {
        var translated = Regex.Replace(re2, @"\\Q(?<quoted>.*?)(?:\\E|\z)|\\.|\(\?P<|\[:(?<class>[a-z]+):\]", static match =>
            match.Groups["quoted"] is { Success: true } quoted ? Regex.Escape(quoted.Value)
            : match.Groups["class"] is { Success: true } name
                ? AsciiClasses.GetValueOrDefault(name.Value) ?? throw new ArgumentException($"Topic names have no {match.Value}.")
            : match.Value == "(?P<" ? "(?<"
            : match.Value);
        try
        {
            return new Regex($@"\A(?:{translated})\z", RegexOptions.NonBacktracking | RegexOptions.CultureInvariant);
        }
        catch (Exception error) when (error is ArgumentException or NotSupportedException)
        {
            throw new ArgumentException($"The topic pattern '{re2}' is not valid RE2 syntax: {error.Message}", error);
        }
    }
}
