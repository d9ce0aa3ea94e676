using ActorBroker.Model;
using ActorBroker.Protocol;

namespace ActorBroker.Client;

/// <summary>Classifies the partition errors of Fetch and ShareFetch responses.</summary>
internal static class FetchErrors
{
    /// <summary>Returns whether the application receives the error. The consumer retries after all other errors.</summary>
    public static bool IsReported(ErrorCode error) => error switch
    {
        ErrorCode.CorruptMessage => true,
        ErrorCode.UnknownServerError or ErrorCode.FencedStateEpoch => false,
        _ => !error.IsRetriable(),
    };

    /// <summary>Logs an error that is retried, unless it is a routine one such as a leader change.</summary>
    public static void LogRetry(ClientOptions options, TopicPartition partition, ErrorCode error)
    {
        if (!error.IsRetriable())
        {
            ClientTrace.FetchRetried(options.Log, partition, error);
        }
    }
}
