using ActorBroker.Queues.Messages;

namespace ActorBroker.Queues.Conversions;

/// <summary>What an AMQP 1.0 sender has set, as far as a message's shared properties do not reproduce it.</summary>
internal sealed record Amqp10Fields
{
    public static Amqp10Fields None { get; } = new();

    /// <summary>Gets the message annotations whose names start with <c>x-</c>.</summary>
    public FieldTable Annotations { get; init; } = FieldTable.Empty;

    /// <summary>Gets the application properties that could be mistaken for annotations; null if no header was added or changed.</summary>
    public FieldTable? OwnProperties { get; init; }

    /// <summary>Gets the message id as a field value.</summary>
    public object? MessageId { get; init; }

    /// <summary>Gets the correlation id as a field value.</summary>
    public object? CorrelationId { get; init; }

    public string? UserId { get; init; }

    public string? ReplyTo { get; init; }

    /// <summary>Gets whether the body consists of encoded sections, because it is not one piece of text or bytes.</summary>
    public bool HasEncodedBody { get; init; }
}

/// <summary>An AMQP 1.0 array, as opposed to a list. Its items are all strings or all tables.</summary>
internal sealed record FieldArray(object?[] Items);

/// <summary>A message while <see cref="MessageConversions"/> converts it from or to AMQP 1.0.</summary>
internal sealed class MessageDraft(QueueMessage message, Amqp10Fields sent)
{
    private List<KeyValuePair<string, object?>>? annotations;

    public QueueMessage Message => message;

    public Amqp10Fields Sent => sent;

    /// <summary>Gets or sets the properties. After a conversion to AMQP 1.0, the headers are the application properties.</summary>
    public MessageProperties Properties { get; set; } = message.Properties;

    /// <summary>Gets whether the receiver expects RabbitMQ's form of a message, instead of Azure's.</summary>
    public bool FollowsRabbitMq { get; init; } = true;

    /// <summary>Gets the annotations for an AMQP 1.0 receiver, which replace the sender's ones with the same names.</summary>
    public IReadOnlyList<KeyValuePair<string, object?>> Annotations => annotations ?? (IReadOnlyList<KeyValuePair<string, object?>>)[];

    /// <summary>Gets or sets the message id for an AMQP 1.0 receiver, if it is a UUID.</summary>
    public Guid? MessageUuid { get; set; }

    /// <summary>Gets or sets the correlation id for an AMQP 1.0 receiver, if it is a UUID.</summary>
    public Guid? CorrelationUuid { get; set; }

    /// <summary>Gets or sets whether an AMQP 1.0 receiver gets the body as the sections that it encodes.</summary>
    public bool HasEncodedBody { get; set; } = sent.HasEncodedBody;

    /// <summary>Gets or sets the number of values that the receiver cannot get.</summary>
    public int Omitted { get; set; }

    /// <summary>Adds an annotation, unless its value is null or an earlier rule has set it.</summary>
    public void Annotate(string name, object? value)
    {
        if (value is not null && annotations?.Exists(one => one.Key == name) != true)
        {
            AddAnnotation(name, value);
        }
    }

    /// <summary>Adds an annotation whose name the caller knows to be new.</summary>
    public void AddAnnotation(string name, object? value) => (annotations ??= []).Add(new(name, value));

    /// <summary>Adds or replaces a header, unless the value is null.</summary>
    public void SetHeader(string name, object? value) => Properties = value is null ? Properties : Properties.WithHeader(name, value);

    public void RemoveHeader(string name) => Properties = Properties with { Headers = Properties.Headers?.Without(name) };
}
