using ActorBroker.Mqtt.Messages;

namespace ActorBroker.Mqtt.Logs;

internal enum WriteState
{
    Pending,
    Stored,
    Refused,

    /// <summary>The message may be in the log, or get there later.</summary>
    Unknown,
}

/// <summary>A message on its way to the log.</summary>
internal abstract class MessageWrite(MqttMessage message)
{
    public MqttMessage Message { get; private set; } = message;

    /// <summary>Gets the intent, whose producer alone may write the message; null if any producer may.</summary>
    public WriteIntent? Intent { get; private set; }

    public WriteState State { get; private set; }

    /// <summary>Gets or sets whether the message was in a batch whose outcome is unknown.</summary>
    public bool MayBeStored { get; set; }

    /// <summary>Gets why the message is not known to be stored.</summary>
    public PublishRefusal? Failure { get; private set; }

    /// <summary>Gets whether the message must not be written, because it would overtake one that its publisher has to repeat.</summary>
    public virtual bool IsAbandoned => false;

    /// <summary>Gets or sets the position after the message's batch, once that is stored.</summary>
    public StreamOffset? StoredBefore { get; set; }

    public void Follow(MessageOrder order) => Message = Message with { Order = order };

    public void Bind(WriteIntent intent) => (Intent, Message) = (intent, Message with { Token = intent.Token });

    public void Complete(WriteState state, PublishRefusal? failure = null)
    {
        (State, Failure) = (state, failure);
        OnCompleted();
    }

    protected abstract void OnCompleted();
}
