using ActorBroker.Amqp.Wire;
using ActorBroker.Queues.Peers;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Amqp.Channels;

/// <summary>The state machine of a channel, which executes its commands in order. It runs in the connection's mailbox.</summary>
internal sealed class AmqpChannel(ChannelServices services, ushort number)
{
    /// <summary>How long a closing channel waits for its messages and acknowledgements to be stored. Clients wait for 20 s.</summary>
    public const int CloseTimeoutMs = 10_000;

    /// <summary>The time without frames after which the channel's collections are trimmed.</summary>
    private const int TrimAfterMs = 5000;

    private readonly AmqpWriter output = services.Owner.Output;
    private readonly CommandAssembler assembler = new(services);
    private readonly Queue<ChannelCommand> backlog = [];
    private readonly TaskCompletionSource released = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource closeTimeout = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Phase phase;
    private AmqpException? failure;
    private bool isAdvancing;
    private bool isScheduled;
    private bool hasClientClosed;
    private bool isDetached;
    private int closingMs;
    private long idleMs;

    private enum Phase
    {
        Open,

        /// <summary>The channel accepts no more commands, and waits for the current one.</summary>
        Stopping,

        /// <summary>The channel waits for its queues to store its messages and settlements.</summary>
        Releasing,

        /// <summary>The channel has reported an error, and waits for channel.close-ok.</summary>
        Failed,
        Closed,
    }

    public ushort Number => number;

    public ChannelServices Services => services;

    public ChannelTopology Topology => field ??= new(this);

    public ChannelPublisher Publisher => field ??= new(this);

    public ChannelConsumers Consumers => field ??= new(this);

    public bool IsOpen => phase == Phase.Open;

    /// <summary>Gets whether the channel has sent its last frame other than channel.close-ok.</summary>
    public bool IsReleased => phase > Phase.Releasing;

    /// <summary>Gets whether the channel will close after the commands that have arrived.</summary>
    public bool IsLeaving => hasClientClosed || isDetached;

    /// <summary>Gets whether a command is in progress, so that later ones must wait.</summary>
    public bool IsBusy { get; private set; }

    /// <summary>Gets a task that completes when a closing channel must stop waiting.</summary>
    public Task CloseTimedOut => closeTimeout.Task;

    /// <summary>Gets whether both sides have closed the channel concurrently. Some clients then omit their channel.close-ok.</summary>
    public bool CanReopen => phase == Phase.Failed && hasClientClosed;

    /// <exception cref="AmqpException">The frame is malformed or out of place, which closes the connection.</exception>
    public void Receive(in AmqpFrame frame)
    {
        idleMs = 0;
        if (phase != Phase.Open || hasClientClosed)
        {
            ReceiveWhileClosing(frame.Method);
        }
        else if (assembler.TryAdd(frame, out var command))
        {
            hasClientClosed = command.Method.Id == MethodId.ChannelClose;
            if (IsBusy)
            {
                backlog.Enqueue(command);
                services.PendingBytes += command.Bytes;
            }
            else
            {
                Execute(command);
            }
        }
    }

    /// <summary>Executes the commands that have arrived, and then returns the channel's messages to their queues.</summary>
    public Task DetachAsync()
    {
        isDetached = true;
        Advance();
        return released.Task;
    }

    public void Tick(int elapsedMs, long nowMs)
    {
        if ((!IsOpen || IsLeaving) && closingMs < CloseTimeoutMs && (closingMs += elapsedMs) >= CloseTimeoutMs)
        {
            closeTimeout.SetResult();
        }

        if (phase == Phase.Open)
        {
            Consumers.CheckDeadlines(nowMs);
        }

        if (idleMs < TrimAfterMs && (idleMs += elapsedMs) >= TrimAfterMs)
        {
            backlog.TrimExcess();
            Publisher.TrimExcess();
            Consumers.TrimExcess();
        }
    }

    /// <summary>Sends the confirms, settlements and credit of a turn.</summary>
    public void Flush()
    {
        if (phase <= Phase.Releasing)
        {
            Publisher.WriteConfirms();
        }

        Consumers.Flush();
        isScheduled = false;
    }

    public ChannelSummary Describe() => new(
        number, Consumers.Prefetch, Consumers.Unacknowledged, Publisher.Unconfirmed, Publisher.HasConfirms,
        Publisher.PendingSettlements is not null, Consumers.Describe());

    public void MarkActive() => idleMs = 0;

    /// <summary>Has the channel flushed at the end of this turn.</summary>
    public void Schedule()
    {
        if (!isScheduled)
        {
            isScheduled = true;
            services.Schedule(this);
        }
    }

    private void ReceiveWhileClosing(MethodId method)
    {
        if (method == MethodId.ChannelClose && !hasClientClosed)
        {
            hasClientClosed = true;
            if (phase == Phase.Failed)
            {
                output.Method(number, MethodId.ChannelCloseOk).End();
            }
        }
        else if (method == MethodId.ChannelCloseOk && phase == Phase.Failed)
        {
            phase = Phase.Closed;
            services.Owner.Remove(this);
        }
    }

    private void Execute(in ChannelCommand command)
    {
        try
        {
            if (!TryExecute(command))
            {
                IsBusy = true;
                _ = RunAsync(command);
            }
        }
        catch (Exception error)
        {
            Fail(error, command.Method.Id);
        }
    }

    /// <returns>False if the command must wait for something.</returns>
    private bool TryExecute(in ChannelCommand command)
    {
        switch (command.Method)
        {
            case BasicPublish publish when command.Error is not null || services.CanRoute:
                Publisher.Publish(publish, command);
                break;
            case SettleMethod settle:
                Consumers.Settle(settle);
                break;
            case BasicQos qos:
                Consumers.SetPrefetch(qos);
                break;
            case BasicRecover recover:
                Consumers.Recover(recover);
                break;
            case ChannelFlow { IsActive: false }:
                throw new AmqpException(ReplyCode.NotImplemented, "active=false");
            case ChannelFlow:
                output.Method(number, MethodId.ChannelFlowOk).Flag(true).End();
                break;
            case { Id: MethodId.ConfirmSelect or MethodId.TxSelect or MethodId.TxRollback }:
                Publisher.ChangeMode(command.Method);
                break;
            case { Id: MethodId.AccessRequest }:
                output.Method(number, MethodId.AccessRequestOk).UInt16(1).End();
                break;
            case { Id: MethodId.ChannelClose }:
                Stop();
                Advance();
                break;
            case { Id: < MethodId.ChannelOpen }:
                throw new AmqpException(ReplyCode.CommandInvalid, $"a connection method cannot be sent on channel {number}");
            default:
                return command.Method.Id is MethodId.BasicCancelOk or MethodId.ChannelCloseOk;
        }

        return true;
    }

    private async Task RunAsync(ChannelCommand command)
    {
        try
        {
            if (command.Method is BasicPublish publish)
            {
                await Publisher.PublishWhenCurrentAsync(publish, command);
            }
            else
            {
                // The method must see the effects of everything that the client has sent before it.
                Consumers.SendSettlements();
                await Publisher.WaitForPublishesAsync();
                await (phase == Phase.Open ? ExecuteAsync(command.Method) : Task.CompletedTask);
            }
        }
        catch (Exception error)
        {
            Fail(error, command.Method.Id);
        }

        IsBusy = false;
        Consumers.WriteCancels();
        Advance();
    }

    private Task ExecuteAsync(ClientMethod method) => method switch
    {
        ExchangeDeclare declare => Topology.DeclareAsync(declare),
        ExchangeDelete delete => Topology.DeleteAsync(delete),
        BindingMethod binding => Topology.ChangeBindingAsync(binding),
        QueueDeclare declare => Topology.DeclareAsync(declare),
        QueuePurge purge => Topology.PurgeAsync(purge),
        QueueDelete delete => Topology.DeleteAsync(delete),

        // A client that cannot receive messages any more must not take any.
        BasicConsume or BasicGet when output.IsMuted => Task.CompletedTask,
        BasicConsume consume => Consumers.ConsumeAsync(consume),
        BasicGet get => Consumers.GetAsync(get),
        BasicCancel cancel => Consumers.CancelAsync(cancel),
        _ => Publisher.CommitAsync(),
    };

    /// <summary>Executes the waiting commands, and starts releasing a channel that has no more to do.</summary>
    private void Advance()
    {
        if (isAdvancing)
        {
            return;
        }

        isAdvancing = true;
        while (!IsBusy && backlog.TryDequeue(out var command))
        {
            services.PendingBytes -= command.Bytes;
            Execute(command);
        }

        isAdvancing = false;
        if (!IsBusy && (phase == Phase.Stopping || (phase == Phase.Open && isDetached)))
        {
            phase = Phase.Releasing;
            _ = ReleaseAsync();
        }
    }

    /// <summary>Drops the waiting commands, and accepts no more.</summary>
    private void Stop()
    {
        phase = phase == Phase.Open ? Phase.Stopping : phase;
        while (backlog.TryDequeue(out var dropped))
        {
            services.PendingBytes -= dropped.Bytes;
        }
    }

    public void Fail(Exception error, MethodId method)
    {
        var known = error is QueueException failed ? AmqpException.From(failed) : error as AmqpException;
        known?.Method = method;
        Stop();
        if (known is { IsSoft: true })
        {
            failure ??= known;
        }
        else
        {
            services.Owner.Fail(known ?? error);
        }

        Advance();
    }

    private async Task ReleaseAsync()
    {
        assembler.Reset();
        Publisher.RollBack();
        await Task.WhenAny(Task.WhenAll(Consumers.CloseAsync(), Publisher.WaitForPublishesAsync()), closeTimeout.Task);
        Publisher.WriteConfirms();
        phase = failure is null ? Phase.Closed : Phase.Failed;
        if (failure is not null)
        {
            AmqpTrace.ChannelFailed(services.Owner.Logger, number, services.Owner.Name, failure.Message);
            output.Close(number, failure);
        }
        else
        {
            services.Owner.Remove(this);
        }

        if (hasClientClosed)
        {
            output.Method(number, MethodId.ChannelCloseOk).End();
        }

        released.SetResult();
    }

    /// <summary>Starts a method's response, unless the client wants none.</summary>
    public AmqpWriter? Reply(ClientMethod request, MethodId response) => request.NoWait ? null : output.Method(number, response);
}
