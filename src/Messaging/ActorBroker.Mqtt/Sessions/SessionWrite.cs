using ActorBroker.Mqtt.Logs;
using ActorBroker.Mqtt.Messages;

namespace ActorBroker.Mqtt.Sessions;

/// <summary>A client's message, which belongs to the engine's actor from its handover until <see cref="Return"/>.</summary>
internal abstract class SessionWrite(MqttMessage message, Action wake) : MessageWrite(message)
{
    /// <summary>Gets or sets the link that has taken the write; null if the session completes it itself.</summary>
    public ShareLink? Link { get; set; }

    /// <summary>Gets or sets the writer whose producer the intent names.</summary>
    public PublishWriter? Writer { get; set; }

    /// <summary>Gets whether the session may read the outcome.</summary>
    public bool IsReturned { get; private set; }

    /// <summary>Returns the chain of the write's connection, in the engine's actor.</summary>
    public abstract PublisherChain GetChain(EngineParts engine);

    public void Return()
    {
        IsReturned = true;
        wake();
    }

    protected override void OnCompleted()
    {
        if (Link is null)
        {
            Return();
        }
        else
        {
            Link.OnWritten(this);
        }
    }
}
