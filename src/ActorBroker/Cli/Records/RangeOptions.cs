using System.CommandLine;
using ActorBroker.Cli.Options;

namespace ActorBroker.Cli.Records;

/// <summary>The part of a topic that <c>consume</c> prints.</summary>
/// <param name="Follows">Whether to wait for new records at the end.</param>
internal sealed record ConsumeRange(int? Last, long? SinceMs, bool Follows);

/// <summary>The options that select a <see cref="ConsumeRange"/>.</summary>
internal sealed class RangeOptions
{
    private readonly Option<bool> toEnd = new("--to-end", "-e")
    {
        Description = "Print the records that exist now, and exit. Starts at the beginning, at --offset or at the group's offsets.",
    };

    private readonly Option<int?> last = new("--last", "--tail")
    {
        Description = "Print the newest n records of all partitions together, and exit.",
        HelpName = "n",
    };

    private readonly Option<string?> since = CommonOptions.Text(
        "--since", "time", "Print the records since a time, and exit: an age such as 15m, 2h or 7d, a time such as 2030-01-31T12:00 "
        + "(UTC unless it has an offset), or a Unix time in seconds or milliseconds.");

    private readonly Option<bool> follow = CommonOptions.Flag(
        "--follow", "With --last, --since or a search: wait for new records at the end.");

    public Option[] All => [toEnd, last, since, follow];

    /// <summary>Returns null if no range is selected.</summary>
    /// <param name="isSearch">Whether the range is the whole topic by default.</param>
    /// <param name="otherStarts">The command's other options that choose where to start.</param>
    public ConsumeRange? Read(ParseResult arguments, bool isSearch, params Option[] otherStarts)
    {
        var start = Array.Find<Option>([last, since], IsGiven);
        if (start is not null && Array.Find(otherStarts, IsGiven) is { } other)
        {
            throw CommandException.Usage($"{start.Name} and {other.Name} cannot be used together: both choose where to start.");
        }

        if (arguments.GetValue(toEnd) && arguments.GetValue(follow))
        {
            throw CommandException.Usage("--to-end and --follow cannot be used together.");
        }

        if (arguments.GetValue(last) < 0)
        {
            throw CommandException.Usage("--last must not be negative.");
        }

        return start is null && !arguments.GetValue(toEnd) && !isSearch
            ? null
            : new(arguments.GetValue(last), arguments.GetValue(since) is { } time ? TimeInput.Parse(time, since.Name) : null,
                arguments.GetValue(follow));

        bool IsGiven(Option option) => arguments.GetResult(option) is { Implicit: false };
    }
}
