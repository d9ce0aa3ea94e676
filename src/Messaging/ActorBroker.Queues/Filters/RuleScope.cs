using ActorBroker.Queues.Messages;

namespace ActorBroker.Queues.Filters;

/// <summary>Evaluates a part of a rule. See <see cref="RuleValues"/> for the results.</summary>
internal delegate object? RuleExpression(RuleScope scope);

/// <summary>The message that a rule reads and that its action changes. The names of application properties ignore case.</summary>
internal sealed class RuleScope(QueueMessage original, RuleContext context)
{
    /// <summary>The memory that an action may add to a message.</summary>
    private const int MaxGrowthBytes = 256 << 10;

    private QueueMessage? changed;

    public QueueMessage Message => changed ?? original;

    public RuleContext Context => context;

    private IReadOnlyList<KeyValuePair<string, object?>> Fields => (Message.Properties.Headers ?? FieldTable.Empty).Fields;

    /// <summary>Returns an application property, or <see cref="RuleValues.Unknown"/>.</summary>
    public object? Read(string name) =>
        IndexOf(name) is >= 0 and var index ? RuleValues.FromField(Fields[index].Value) : RuleValues.Unknown;

    /// <summary>Sets an application property. One that exists keeps its type.</summary>
    public void Set(string name, object? value)
    {
        var current = Read(name);
        Replace(name, value is null or UnknownValue ? null
            : current is null or UnknownValue ? value
            : RuleValues.Convert(value, current.GetType()));
    }

    public void Replace(string name, object? value)
    {
        var index = IndexOf(name);
        KeyValuePair<string, object?>[] fields = index < 0 ? [.. Fields, default] : [.. Fields];
        fields[index < 0 ? ^1 : index] = new(index < 0 ? name : fields[index].Key, TypedText.Wrap(value));
        Change(Message.Properties with { Headers = new(fields) });
    }

    public void Remove(string name)
    {
        if (IndexOf(name) is >= 0 and var removed)
        {
            Change(Message.Properties with { Headers = new([.. Fields.Where((_, index) => index != removed)]) });
        }
    }

    public void Change(MessageProperties properties) => changed = properties.Footprint - original.Properties.Footprint <= MaxGrowthBytes
        ? Message with { Properties = properties }
        : throw new RuleException($"The action adds more than {MaxGrowthBytes / 2} characters to the message.");

    /// <summary>The exact spelling takes precedence, since a message can have names that differ only in case.</summary>
    private int IndexOf(string name)
    {
        var (fields, found) = (Fields, -1);
        for (var index = 0; index < fields.Count; index++)
        {
            if (fields[index].Key == name)
            {
                return index;
            }

            found = found < 0 && name.Equals(fields[index].Key, StringComparison.OrdinalIgnoreCase) ? index : found;
        }

        return found;
    }
}
