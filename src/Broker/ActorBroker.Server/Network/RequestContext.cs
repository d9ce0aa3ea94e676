using ActorBroker.Model;
using System.Diagnostics;
using ActorBroker.Model.Budgets;
using ActorBroker.Protocol;
using ActorBroker.Server.Access;

namespace ActorBroker.Server.Network;

/// <summary>
/// One request on its way to its answer. It holds the request's bytes until it is completed. A new object for every request, on purpose:
/// a late second completion must never answer somebody else's request.
/// </summary>
public sealed partial class RequestContext
{
    private const int Open = 0;
    private const int Completed = 1;
    private const int Failed = 2;

    private readonly KafkaConnection connection;
    private readonly int bodyPosition;
    private readonly Frame frame;
    private IApiRequest? followed;
    private int state;
    private int bufferReleased;

    internal RequestContext(KafkaConnection connection, in Frame frame, in RequestPrelude prelude, int bodyPosition, IApiHandler handler)
    {
        this.connection = connection;
        this.frame = frame;
        this.bodyPosition = bodyPosition;
        Handler = handler;
        Length = frame.Memory.Length;
        ApiKey = prelude.ApiKey;
        ApiVersion = prelude.Version;
        CorrelationId = prelude.CorrelationId;
        ClientId = prelude.ClientId;
        StartedAt = Stopwatch.GetTimestamp();
    }

    public ApiKey ApiKey { get; }

    public short ApiVersion { get; }

    public int CorrelationId { get; }

    /// <summary>Whether this is a token without a request around it, from a client of the time before SaslAuthenticate.</summary>
    internal bool IsRaw => ApiVersion < 0;

    /// <summary>What follows the header.</summary>
    internal ReadOnlyMemory<byte> Body => frame.Memory[bodyPosition..];

    /// <summary>Bytes of the whole request. Known also after these are released.</summary>
    public int Length { get; }

    /// <summary>Null when the client gave none.</summary>
    public string? ClientId { get; }

    /// <summary>Gets the client, for whom a new group or id counts.</summary>
    internal Creator Creator => Connection.CreatorOf(ClientId ?? "");

    public ConnectionInfo Connection => connection.Info;

    /// <summary>For how long a quota wants the client to send nothing, in milliseconds. Whoever measures quotas sets it; every answer that has a place for it says it.</summary>
    public int ThrottleTimeMs { get; set; }

    /// <summary>Whether the connection ends instead of the answer, though the request is carried out: what tests of clients need.</summary>
    public bool LosesAnswer { get; set; }

    /// <summary>All handlers of the listener.</summary>
    public HandlerTable Handlers => connection.Handlers;

    /// <summary><see cref="Stopwatch"/> time at which the whole request was there.</summary>
    public long StartedAt { get; }

    /// <summary>
    /// What keeps the request's bytes alive. Who needs slices of the request after completing it retains this, and releases it afterwards.
    /// </summary>
    public IReferenceCounted Buffer => frame.Buffer;

    internal ClientFailures Failures => connection.Failures;

    internal IApiHandler Handler { get; }

    /// <summary>Null when nobody wants to know.</summary>
    internal RequestTimes? Times { get; init; }

    /// <summary>The finished response; null when there is none to send.</summary>
    internal ProtocolWriter? Response { get; private set; }

    /// <summary>Bytes of <see cref="Response"/>.</summary>
    internal long ResponseBytes => Response?.Length ?? 0;

    /// <summary>Whether the place in the response order can be given free; guarded by the connection's lock.</summary>
    internal bool IsReady { get; set; }

    /// <summary>A reader of the request's body, what follows the header.</summary>
    public ProtocolReader OpenBody() => new(Body, frame.Buffer) { RejectsLongStrings = true };

    /// <summary>
    /// Gives back the request's bytes before the request is completed: for a request that is parked and whose message has no slices of them.
    /// </summary>
    public void ReleaseBuffer()
    {
        if (Interlocked.Exchange(ref bufferReleased, 1) == 0)
        {
            frame.Release();
        }
    }

    /// <summary>
    /// For a handler that allows pipelining, and an exception to it: the connection's next request starts only when this one is completed, or after <see cref="LetNextStart"/>. Only before the handler returns.
    /// </summary>
    public void HoldNext() => connection.HoldNext(this);

    /// <summary>What comes after this request may start.</summary>
    public void LetNextStart() => connection.LetNextStart(this);

    /// <summary>Answers the request. References to record payloads of the response pass to the connection, whatever happens.</summary>
    /// <exception cref="InvalidOperationException">The request was completed before.</exception>
    public void Complete(IApiResponse response)
    {
        if (followed is not null)
        {
            connection.Auditor!.Answered(Client, followed, response);
        }

        var proceed = EnterCompletion();
        if (quotas is not null)
        {
            Count(response);
        }

        if (response is IThrottledResponse throttled)
        {
            throttled.ThrottleTimeMs = ThrottleTimeMs;
        }

        Times?.Note(ApiKey, response);
        if (response is IErrorResponse { ErrorCode: not ErrorCode.None and var error })
        {
            Failures.OnErrorResponse(this, error);
        }

        var writer = WriterPool.Rent();
        try
        {
            ProtocolFrames.WriteResponse(writer, response, ApiVersion, CorrelationId);
        }
        catch (Exception exception)
        {
            writer.Dispose();
            if (proceed)
            {
                Finish(null);
                // Not the client's fault: a ProtocolException as such would say that its request was malformed.
                connection.OnRequestFailed(this,
                    new InvalidOperationException($"the response cannot be encoded in version {ApiVersion}: {exception.Message}",
                        exception));
            }

            return;
        }

        if (proceed && !LosesAnswer)
        {
            Finish(writer);
            return;
        }

        WriterPool.Return(writer);
        if (proceed)
        {
            Finish(null);
            connection.OnRequestRefused(this, "its response was dropped on purpose");
        }
    }

    /// <summary>Answers a token that came without a request around it in the same way.</summary>
    /// <inheritdoc cref="Complete"/>
    internal void CompleteRaw(ReadOnlySpan<byte> answer)
    {
        if (EnterCompletion())
        {
            var writer = WriterPool.Rent();
            writer.WriteInt32(answer.Length);
            foreach (var value in answer)
            {
                writer.WriteByte(value);
            }

            Finish(writer);
        }
    }

    /// <summary>The client has proved who it is. Before the request is completed, so that the next one finds it known.</summary>
    internal void LogIn(Principal principal, Authentication authentication) => connection.OnLoggedIn(principal, authentication);

    /// <summary>Ends the connection, since the client may not log in: after a while, so that trying many passwords takes long. Until then nothing of it is read.</summary>
    /// <param name="response">Sent just before the end; null for none.</param>
    internal void EndLogin(IApiResponse? response, string reason) => _ = connection.EndLoginAsync(this, response, reason);

    /// <summary>Ends a request that has no response: produce with acks=0.</summary>
    /// <exception cref="InvalidOperationException">The request was completed before.</exception>
    public void CompleteWithoutResponse()
    {
        if (EnterCompletion())
        {
            if (quotas is not null)
            {
                Count(null);
            }

            Finish(null);
        }
    }

    /// <summary>Ends a request that cannot be answered: the reason is logged and the connection closed.</summary>
    /// <exception cref="InvalidOperationException">The request was completed before.</exception>
    public void Fail(Exception exception)
    {
        if (EnterCompletion())
        {
            Finish(null);
            connection.OnRequestFailed(this, exception);
        }
    }

    /// <summary>
    /// Ends a request that asked for no answer and could not be served: the connection is closed, which is all that the client can notice.
    /// </summary>
    /// <exception cref="InvalidOperationException">The request was completed before.</exception>
    public void Refuse(string reason)
    {
        if (EnterCompletion())
        {
            Finish(null);
            connection.OnRequestRefused(this, reason);
        }
    }

    /// <summary>For a handler that threw: it may have completed the request before, or passed it on to somebody who will.</summary>
    internal void FailFromHandler(Exception exception)
    {
        if (Interlocked.CompareExchange(ref state, Failed, Open) == Open)
        {
            Finish(null);
        }

        connection.OnRequestFailed(this, exception);
    }

    /// <summary>Gives back the response's memory and its references to payloads.</summary>
    internal void ReleaseResponse()
    {
        if (Response is { } response)
        {
            Response = null;
            WriterPool.Return(response);
        }
    }

    /// <summary>False when the request was failed in the meantime, so that the answer goes nowhere.</summary>
    private bool EnterCompletion() => Interlocked.CompareExchange(ref state, Completed, Open) switch
    {
        Open => true,
        Failed => false,
        _ => throw new InvalidOperationException($"the {ApiKey} request {CorrelationId} was completed twice"),
    };

    private void Finish(ProtocolWriter? response)
    {
        Response = response;
        Times?.Answer();
        ReleaseBuffer();
        connection.OnRequestCompleted(this);
    }
}
