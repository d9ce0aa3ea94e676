using System.Globalization;
using System.Text.RegularExpressions;
using ActorBroker.Azure.Wire;
using ActorBroker.Model;
using Amqp.Framing;
using Amqp.Types;

namespace ActorBroker.Azure.Hubs;

internal enum EventStart
{
    Earliest,
    Latest,
    Offset,
    Time,
}

/// <summary>Where a reader starts. An event's offset and its sequence number are both the record's offset.</summary>
/// <param name="From">The first offset, or the first time in milliseconds since 1970.</param>
internal readonly partial record struct EventSelector(EventStart Start, long From = 0)
{
    private const string FilterName = "apache.org:selector-filter:string";
    private const ulong FilterCode = 0x468c_0000_0004;

    /// <summary>Gets the number in the selector, which <see cref="From"/> exceeds by one unless it is inclusive.</summary>
    private long Supplied { get; init; }

    private bool IsSequenceNumber { get; init; }

    /// <summary>Returns the selector among a source's filters, under whatever name; empty if it has none.</summary>
    public static Map FindFilter(Attach request)
    {
        Map found = [];
        foreach (var (name, value) in (request.Source as Source)?.FilterSet ?? [])
        {
            // The .NET SDK has the standard name, but another descriptor.
            var descriptor = (value as DescribedValue)?.Descriptor;
            if (found.Count == 0 && (descriptor is FilterCode || new[] { name, descriptor }.Select(MapLookup.AsText).Contains(FilterName)))
            {
                found[new Symbol(MapLookup.AsText(name))] = value;
            }
            else
            {
                throw ConditionException.Unsupported($"An event hub does not support the filter '{name}', only one {FilterName}.");
            }
        }

        return found;
    }

    /// <param name="text">Null for a link without a selector.</param>
    /// <exception cref="ConditionException">The text is not a position.</exception>
    public static EventSelector Parse(string? text)
    {
        if (text is null)
        {
            return new(EventStart.Earliest);
        }

        var match = Comparison().Match(text);
        var (isTime, value) = (match.Groups["field"].Value == "enqueued-time", match.Groups["value"].Value);
        if (value == "@latest")
        {
            return new(EventStart.Latest);
        }

        if (!long.TryParse(value, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number) || number == long.MaxValue)
        {
            throw new ConditionException(
                Conditions.ArgumentError,
                $"The selector \"{text}\" is not a position. Compare amqp.annotation.x-opt-offset, x-opt-sequence-number or " +
                "x-opt-enqueued-time with a number, using > or >=.");
        }

        return number < 0
            ? new(EventStart.Earliest)
            : new(isTime ? EventStart.Time : EventStart.Offset, match.Groups["inclusive"].Success ? number : number + 1)
            {
                Supplied = number,
                IsSequenceNumber = match.Groups["field"].Value == "sequence-number",
            };
    }

    /// <summary>Returns the error for an offset beyond a partition's end. Programs recognize it by Azure's wording.</summary>
    public ConditionException BeyondEnd(TopicPartition partition, long endOffset)
    {
        var kind = IsSequenceNumber ? "sequence number" : "offset";
        return new(
            Conditions.ArgumentError,
            $"The supplied {kind} '{Supplied}' is invalid. The last {kind} in the system is '{endOffset - 1}' for {partition}. " +
            "If the hub was recreated, delete the readers' checkpoints.");
    }

    [GeneratedRegex(
        @"^\s*amqp\.annotation\.x-opt-(?<field>offset|sequence-number|enqueued-time)" +
        @"\s*>(?<inclusive>=)?\s*'?(?<value>@latest|-?[0-9]+)'?\s*$")]
    private static partial Regex Comparison();
}
