using System.Collections.Immutable;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace ActorBroker.Model;

/// <summary>
/// An immutable set of partitions that can include whole topics, or all topics, together with the partitions that they get later.
/// </summary>
/// <remarks>
/// Its text is a list of terms, separated by spaces and applied in order. A term is <c>*</c>, <c>topic</c> or <c>topic:0,1</c>, and
/// removes its partitions if it starts with <c>!</c>.
/// </remarks>
[JsonConverter(typeof(PartitionSelectionConverter))]
public sealed class PartitionSelection : IEquatable<PartitionSelection>
{
    private static readonly ImmutableSortedDictionary<string, TopicRule> NoRules =
        ImmutableSortedDictionary.Create<string, TopicRule>(StringComparer.Ordinal);

    private readonly bool hasOtherTopics;
    private readonly ImmutableSortedDictionary<string, TopicRule> rules;

    private PartitionSelection(bool hasOtherTopics, ImmutableSortedDictionary<string, TopicRule> rules)
    {
        this.hasOtherTopics = hasOtherTopics;
        this.rules = rules;
    }

    /// <summary>Gets the selection of every partition of every topic.</summary>
    public static PartitionSelection All { get; } = new(true, NoRules);

    /// <summary>Gets the empty selection.</summary>
    public static PartitionSelection None { get; } = new(false, NoRules);

    /// <summary>Gets whether no partition is selected.</summary>
    public bool IsEmpty => !hasOtherTopics && rules.IsEmpty;

    /// <summary>Gets the topics that the text names, each with the partitions that it names.</summary>
    internal IEnumerable<(string Topic, IReadOnlyCollection<int> Partitions)> Named =>
        rules.Select(static rule => (rule.Key, (IReadOnlyCollection<int>)rule.Value.Exceptions));

    /// <summary>Returns the selection of a whole topic.</summary>
    /// <exception cref="ArgumentException">The name is not a valid topic name.</exception>
    public static PartitionSelection Of(string topic) => new(false, NoRules.Add(Checked(topic), new(true, [])));

    /// <summary>Returns the selection of some partitions.</summary>
    /// <exception cref="ArgumentException">A name is not a valid topic name, or a partition is negative.</exception>
    public static PartitionSelection Of(IEnumerable<TopicPartition> partitions) => new(false, NoRules.AddRange(
        from partition in partitions
        group partition.Partition >= 0 ? partition.Partition : throw new ArgumentException($"{partition} is not a valid partition.")
            by partition.Topic into topic
        select KeyValuePair.Create(Checked(topic.Key), new TopicRule(false, [.. topic]))));

    /// <summary>Parses the text of a selection.</summary>
    /// <exception cref="FormatException">A term is not valid.</exception>
    public static PartitionSelection Parse(string text) => text.Split(' ', StringSplitOptions.RemoveEmptyEntries).Aggregate(
        None, static (selection, term) =>
            term is ['!', .. var rest] ? selection.Except(ParseTerm(rest)) : selection.Union(ParseTerm(term)));

    /// <summary>Returns whether a partition is selected.</summary>
    public bool Contains(TopicPartition partition) =>
        rules.TryGetValue(partition.Topic, out var rule) ? rule.Contains(partition.Partition) : hasOtherTopics;

    /// <summary>Returns the partitions that are in either selection.</summary>
    public PartitionSelection Union(PartitionSelection other) => Combine(other, static (mine, theirs) => mine || theirs);

    /// <summary>Returns the partitions that are not in another selection.</summary>
    public PartitionSelection Except(PartitionSelection other) => Combine(other, static (mine, theirs) => mine && !theirs);

    /// <inheritdoc/>
    public bool Equals(PartitionSelection? other) => ReferenceEquals(this, other) || other?.ToString() == ToString();

    /// <inheritdoc/>
    public override bool Equals(object? obj) => Equals(obj as PartitionSelection);

    /// <inheritdoc/>
    public override int GetHashCode() => ToString().GetHashCode(StringComparison.Ordinal);

    /// <summary>Returns the text that <see cref="Parse"/> reads. Equal selections have the same text.</summary>
    public override string ToString() => string.Join(' ', Terms());

    /// <summary>Returns text such as "all partitions except orders:2".</summary>
    internal string Describe() => IsEmpty ? "no partitions" : string.Join(' ', Terms().Select(static (term, index) => term switch
    {
        "*" => "all partitions",
        ['!', .. var rest] => $"except {rest}",
        _ => index == 0 ? term : $"and {term}",
    }));

    private static string Checked(string topic) =>
        TopicName.Problem(topic) is { } problem ? throw new ArgumentException($"'{topic}' is not a valid topic: {problem}") : topic;

    private static PartitionSelection ParseTerm(string term)
    {
        try
        {
            return term.Split(':', 2) switch
            {
                ["*"] => All,
                [var topic, var numbers] => Of(numbers.Split(',').Select(number =>
                    new TopicPartition(topic, int.Parse(number, NumberStyles.None, CultureInfo.InvariantCulture)))),
                _ => Of(term),
            };
        }
        catch (Exception error) when (error is ArgumentException or FormatException or OverflowException)
        {
            throw new FormatException($"'{term}' is not a topic, or a topic with partitions such as orders:0,1.", error);
        }
    }

    private IEnumerable<string> Terms()
    {
        if (hasOtherTopics)
        {
            yield return "*";
        }

        foreach (var (topic, (isWhole, exceptions)) in rules)
        {
            if (isWhole != hasOtherTopics)
            {
                yield return isWhole ? topic : $"!{topic}";
            }

            if (!exceptions.IsEmpty)
            {
                yield return $"{(isWhole ? "!" : "")}{topic}:{string.Join(',', exceptions)}";
            }
        }
    }

    private PartitionSelection Combine(PartitionSelection other, Func<bool, bool, bool> includes)
    {
        var hasOthers = includes(hasOtherTopics, other.hasOtherTopics);
        return new(hasOthers, NoRules.AddRange(
            from topic in rules.Keys.Union(other.rules.Keys)
            let mine = RuleOf(topic)
            let theirs = other.RuleOf(topic)
            let isWhole = includes(mine.IsWhole, theirs.IsWhole)
            let exceptions = mine.Exceptions.Union(theirs.Exceptions)
                .Where(partition => includes(mine.Contains(partition), theirs.Contains(partition)) != isWhole).ToImmutableSortedSet()
            where isWhole != hasOthers || !exceptions.IsEmpty
            select KeyValuePair.Create(topic, new TopicRule(isWhole, exceptions))));
    }

    private TopicRule RuleOf(string topic) => rules.GetValueOrDefault(topic) ?? new(hasOtherTopics, []);

    /// <param name="Exceptions">The partitions to which <paramref name="IsWhole"/> does not apply.</param>
    private sealed record TopicRule(bool IsWhole, ImmutableSortedSet<int> Exceptions)
    {
        public bool Contains(int partition) => IsWhole != Exceptions.Contains(partition);
    }
}

internal sealed class PartitionSelectionConverter : JsonConverter<PartitionSelection>
{
    public override PartitionSelection Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
    {
        try
        {
            return PartitionSelection.Parse(reader.GetString()!);
        }
        catch (FormatException error)
        {
            throw new JsonException(error.Message, error);
        }
    }

    public override void Write(Utf8JsonWriter writer, PartitionSelection value, JsonSerializerOptions options) =>
        writer.WriteStringValue(value.ToString());
}
