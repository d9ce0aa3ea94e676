using ActorBroker.Harness;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Client.Tests;

/// <summary>Threads that wait for the answers to their requests themselves, on connections that others use too.</summary>
public sealed class AwaitedAnswerTests
{
    private const int Requests = 500;

    [Fact]
    public async Task Everybody_gets_the_answer_to_his_own_request_whoever_receives_it()
    {
        using var broker = new ScriptedBroker(static request => new DeleteGroupsResponse { Results = [new() { GroupId = ((DeleteGroupsRequest)request).GroupsNames[0] }] });
        using var connection = await OpenAsync(broker.Address);

        var others = Task.Run(async () =>
        {
            for (var i = 0; i < Requests; i++)
            {
                Assert.Equal($"other {i}", NameIn(await connection.SendAsync<DeleteGroupsResponse>(Ask($"other {i}"), CancellationToken.None)));
            }
        });
        for (var i = 0; i < Requests || !others.IsCompleted; i++)
        {
            Assert.Equal($"own {i}", NameIn(await connection.SendAndWaitAsync<DeleteGroupsResponse>(Ask($"own {i}"), 2, CancellationToken.None)));
        }

        await others;
    }

    [Fact]
    public async Task An_answer_that_takes_long_does_not_keep_the_thread()
    {
        var late = new TaskCompletionSource<IApiResponse?>();
        using var broker = new ScriptedBroker(request => NameIn(request) == "late" ? late.Task : Task.FromResult<IApiResponse?>(new DeleteGroupsResponse()));
        using var connection = await OpenAsync(broker.Address);
        for (var i = 0; i < 10; i++)
        {
            await connection.SendAndWaitAsync<DeleteGroupsResponse>(Ask("prompt"), 2, CancellationToken.None);
        }

        var waiting = connection.SendAndWaitAsync<DeleteGroupsResponse>(Ask("late"), 2, CancellationToken.None).AsTask();

        Assert.False(waiting.IsCompleted);
        await connection.SendAndWaitAsync<DeleteGroupsResponse>(Ask("prompt"), 2, CancellationToken.None);
        late.SetResult(new DeleteGroupsResponse { Results = [new() { GroupId = "at last" }] });
        Assert.Equal("at last", NameIn(await waiting));
    }

    [Fact]
    public async Task A_connection_that_is_closed_while_nobody_waits_is_known_to_be()
    {
        using var broker = new ScriptedBroker(static request => NameIn(request) == "close" ? null : new DeleteGroupsResponse());
        using var connection = await OpenAsync(broker.Address);
        for (var i = 0; i < 10; i++)
        {
            await connection.SendAndWaitAsync<DeleteGroupsResponse>(Ask("prompt"), 2, CancellationToken.None);
        }

        await connection.SendWithoutAnswerAsync(Ask("close"), 2, CancellationToken.None);

        await Eventually.Holds(() => !connection.IsUsable);
        await Assert.ThrowsAsync<KafkaException>(async () => await connection.SendAndWaitAsync<DeleteGroupsResponse>(Ask("prompt"), 2, CancellationToken.None));
    }

    [Fact]
    public async Task A_connection_that_ends_instead_of_an_answer_is_an_error_that_may_pass()
    {
        using var broker = new ScriptedBroker(static request => NameIn(request) == "close" ? null : new DeleteGroupsResponse());
        using var connection = await OpenAsync(broker.Address);
        for (var i = 0; i < 10; i++)
        {
            await connection.SendAndWaitAsync<DeleteGroupsResponse>(Ask("prompt"), 2, CancellationToken.None);
        }

        var problem = await Assert.ThrowsAsync<KafkaException>(async () => await connection.SendAndWaitAsync<DeleteGroupsResponse>(Ask("close"), 2, CancellationToken.None));

        Assert.True(problem.IsRetriable);
        Assert.False(connection.IsUsable);
    }

    [Fact]
    public void Only_who_awaits_each_record_before_the_next_waits_for_it_himself()
    {
        var calls = new CallPattern();

        Assert.DoesNotContain(true, Enumerable.Range(0, 1000).Select(i => calls.Next(isAlone: i % 10 != 0)));
        Assert.InRange(Enumerable.Range(0, 1000).Count(_ => calls.Next(isAlone: true)), 900, 999);
        Assert.False(calls.Next(isAlone: false));
        Assert.False(calls.Next(isAlone: true));
    }

    [Theory]
    [InlineData("", false)]
    [InlineData("true", true)]
    public async Task Busy_polling_is_opt_in(string setting, bool polls)
    {
        using var broker = new ScriptedBroker(static _ => new DeleteGroupsResponse());
        var options = ClientOptions.FromProperties([new("bootstrap.servers", broker.Address), new("enable.busy.polling", setting)]);

        using var stream = await Dialer.ConnectAsync(options.Bootstrap[0], options, CancellationToken.None);

        Assert.Equal(polls, stream.CanAwait);
    }

    private static Task<BrokerConnection> OpenAsync(string address) =>
        BrokerConnection.OpenAsync(BrokerAddress.Parse(address, -1), new ClientOptions { BootstrapServers = address, EnableBusyPolling = true }, CancellationToken.None);

    private static DeleteGroupsRequest Ask(string name) => new() { GroupsNames = [name] };

    private static string NameIn(IApiRequest request) => ((DeleteGroupsRequest)request).GroupsNames[0];

    private static string NameIn(DeleteGroupsResponse response) => response.Results[0].GroupId;
}
