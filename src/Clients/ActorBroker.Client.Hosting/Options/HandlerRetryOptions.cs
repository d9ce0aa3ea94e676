namespace ActorBroker.Client.Hosting;

/// <summary>The retry policy of a hosted consumer.</summary>
public sealed class HandlerRetryOptions
{
    /// <summary>
    /// Gets or sets the number of attempts, including the first, before a record leaves its topic. Later records with
    /// the same key wait meanwhile. The default, null, is 5 with a <see cref="HostedConsumerOptions.DeadLetterTopic"/>
    /// and unlimited without one. Reaching the limit without a dead-letter topic stops the host.
    /// </summary>
    public int? MaxAttempts { get; set; }

    /// <summary>Gets or sets the backoff after the first failure. It doubles with each failure. The default is 100 ms.</summary>
    public TimeSpan InitialBackoff { get; set; } = TimeSpan.FromMilliseconds(100);

    /// <summary>Gets or sets the longest backoff. The default is 30 seconds.</summary>
    public TimeSpan MaxBackoff { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// Gets or sets the topics that a record passes through after <see cref="MaxAttempts"/>, with one attempt in each.
    /// Later records with the same key do not wait for it, so retry topics give up key order. The default is none.
    /// </summary>
    public IList<RetryTopic> Topics { get; set; } = [];
}

/// <summary>A topic in which failed records wait for another attempt. Only one group may use it.</summary>
public sealed class RetryTopic(string name, TimeSpan delay)
{
    /// <summary>Gets the topic's name.</summary>
    public string Name => name;

    /// <summary>Gets the minimum time between a record's arrival in the topic and its next attempt.</summary>
    public TimeSpan Delay => delay;
}
