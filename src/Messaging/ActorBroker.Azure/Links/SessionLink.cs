using System.Diagnostics.CodeAnalysis;
using ActorBroker.Azure.Nodes;
using ActorBroker.Azure.Wire;
using Amqp.Framing;

namespace ActorBroker.Azure.Links;

/// <summary>The life cycle of a link, AMQP 1.0 part 2.6. The server responds to an attach once the node is open, or has failed.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The cancellation source has no timer and no wait handle.")]
internal abstract class SessionLink(LinkSession session, Attach request, uint handle)
{
    private readonly CancellationTokenSource closing = new();
    private Task opening = Task.CompletedTask;
    private Task? ending;
    private bool hasSentAttach;
    private bool hasSentDetach;

    public Attach Request => request;

    public CancellationToken Closing => closing.Token;

    /// <summary>Gets or sets whether the host will call <see cref="EndTurn"/>.</summary>
    public bool IsAwake { get; set; }

    /// <summary>Gets whether transfers can pass.</summary>
    public bool IsAttached => hasSentAttach && ending is null;

    /// <summary>Gets the server's handle.</summary>
    public uint Handle => handle;

    protected LinkSession Session => session;

    protected LinkHost Host => session.Host;

    public bool HasSentDetach => hasSentDetach;

    public void Start() => opening = AttachAsync();

    public void Wake()
    {
        if (!IsAwake)
        {
            IsAwake = true;
            Host.Wake(this);
        }
    }

    public void Fail(Exception error)
    {
        if (ending is null)
        {
            var known = Host.Errors.Translate(error);
            if (known.Condition != Conditions.Timeout)
            {
                // A session processor times out all the time while its entity is empty.
                AzureTrace.Detaching(Host.Errors.Logger, Host.Errors.Connection, known.Condition, known.Message);
            }

            _ = EndAsync();
            SendDetach(isClosed: true, Host.Frames.ErrorOf(known));
        }
    }

    /// <summary>Responds to the client's detach, after its messages and settlements are stored and its session is free.</summary>
    public async Task DetachAsync(bool isClosed)
    {
        await EndAsync();
        SendDetach(isClosed, null);
    }

    /// <summary>Closes the node. It does not throw.</summary>
    public Task EndAsync()
    {
        if (ending is null)
        {
            ending = CloseLaterAsync();
            closing.Cancel();
        }

        return ending;
    }

    public void Tick()
    {
        try
        {
            if (IsAttached)
            {
                Check();
            }
        }
        catch (Exception error)
        {
            Fail(error);
        }
    }

    public void EndTurn()
    {
        try
        {
            Work();
        }
        catch (Exception error)
        {
            Fail(error);
        }
    }

    public abstract void OnFlow(Flow flow);

    /// <summary>Opens the node, and adds the termini and the node's properties to the server's attach.</summary>
    protected abstract Task OpenAsync(Attach response);

    protected abstract void OnAttached();

    protected abstract void Check();

    protected abstract void Work();

    /// <summary>Closes the node, if it has opened.</summary>
    protected abstract Task CloseAsync();

    /// <summary>Returns the server's view of a terminus, with all its fields. Python's SDKs take an empty list for a refusal.</summary>
    protected static Source CopyOf(Source? source) => new() { Address = source?.Address, Capabilities = null };

    /// <inheritdoc cref="CopyOf(Source)"/>
    protected static Target CopyOf(Target? target) => new() { Address = target?.Address, Capabilities = null };

    private Attach CreateResponse()
    {
        var response = new Attach
        {
            LinkName = request.LinkName, Handle = handle, Role = !request.Role, RcvSettleMode = request.RcvSettleMode,
            SndSettleMode = request.HasField(3) ? request.SndSettleMode : SenderSettleMode.Mixed,
        };
        if (request.Role)
        {
            response.InitialDeliveryCount = 0;
        }
        else
        {
            // .NET's SDKs read it even from a refusal.
            response.MaxMessageSize = (ulong)Host.MaxPartialBytes;
        }

        return response;
    }

    private async Task AttachAsync()
    {
        try
        {
            var response = CreateResponse();
            Host.Reserve(LinkHost.ObjectBytes);
            await (Host.Links <= Host.MaxLinks
                ? OpenAsync(response)
                : throw ConditionException.OverLimit($"The connection can have at most {Host.MaxLinks} links (amqp.max-consumers)."));
            if (ending is null)
            {
                session.Write(response);
                hasSentAttach = true;
                OnAttached();
            }
        }
        catch (Exception error)
        {
            Fail(error);
        }
    }

    private async Task CloseLaterAsync()
    {
        // The node may be the caller.
        await Task.Yield();
        await opening;
        try
        {
            await CloseAsync();
        }
        catch (Exception error)
        {
            Host.Errors.Translate(error);
        }
    }

    private void SendDetach(bool isClosed, Error? error)
    {
        if (hasSentDetach)
        {
            return;
        }

        // An attach without termini announces the refusal.
        hasSentDetach = true;
        if (!hasSentAttach)
        {
            session.Write(CreateResponse());
        }

        session.DropPartialTransfer(this);
        session.Write(new Detach { Handle = handle, Closed = isClosed, Error = error });
    }
}
