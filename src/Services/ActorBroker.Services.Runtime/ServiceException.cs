using ActorBroker.Client;
using ActorBroker.Protocol;

namespace ActorBroker.Services.Runtime;

/// <summary>Ends a request or a connection with an error, which the service writes in its protocol's format.</summary>
internal class ServiceException(int status, string error, string message, string? hint = null, Exception? cause = null)
    : Exception(message, cause)
{
    /// <summary>Gets the kind of error as an HTTP status code, which other protocols map to their own codes.</summary>
    public int Status => status;

    /// <summary>Gets Kafka's name for the error, or a name in the same style.</summary>
    public string Error => error;

    /// <summary>Gets the suggested fix, if the message does not include one.</summary>
    public string? Hint => hint;

    /// <summary>Gets a service-specific numeric error code.</summary>
    public int? Code { get; init; }

    public static ServiceException From(KafkaException failure) =>
        new(StatusOf(failure.Error), failure.Error.KafkaName(), failure.Message, cause: failure);

    /// <param name="health">The description of the node's state.</param>
    public static ServiceException NotServing(string health) =>
        new(503, "NOT_SERVING", health, "Startup can take a while with many partitions. You can use any other node.");

    public static int StatusOf(ErrorCode error) => error switch
    {
        ErrorCode.SaslAuthenticationFailed => 401,
        ErrorCode.TopicAuthorizationFailed or ErrorCode.GroupAuthorizationFailed or ErrorCode.ClusterAuthorizationFailed
            or ErrorCode.TransactionalIdAuthorizationFailed or ErrorCode.DelegationTokenAuthorizationFailed => 403,
        ErrorCode.UnknownTopicOrPartition or ErrorCode.UnknownTopicId or ErrorCode.GroupIdNotFound or ErrorCode.ResourceNotFound
            or ErrorCode.TransactionalIdNotFound => 404,
        ErrorCode.TopicAlreadyExists or ErrorCode.NonEmptyGroup or ErrorCode.ReassignmentInProgress or ErrorCode.DuplicateResource
            or ErrorCode.ConcurrentTransactions => 409,
        ErrorCode.ThrottlingQuotaExceeded => 429,
        _ => error.IsRetriable() ? 502 : 400,
    };
}
