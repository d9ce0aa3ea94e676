using Akka.Actor;
using Akka.Event;
using Microsoft.Extensions.Logging;
using AkkaLevel = Akka.Event.LogLevel;
using LogLevel = Microsoft.Extensions.Logging.LogLevel;

namespace ActorBroker.Engine.Tests;

public sealed partial class ActorLoggerTests : IAsyncLifetime
{
    private readonly ActorSystem system = ActorSystem.Create("test", "akka { stdout-loglevel = OFF, loggers = [] }");

    public Task InitializeAsync()
    {
        system.EventStream.SetLogLevel(AkkaLevel.InfoLevel);
        return Task.CompletedTask;
    }

    public Task DisposeAsync() => system.Terminate();

    [Fact]
    public async Task A_line_goes_over_the_event_stream_with_its_id_and_its_values()
    {
        using var inbox = Inbox.Create(system);
        system.EventStream.Subscribe(inbox.Receiver, typeof(Warning));
        var error = new IOException("gone");

        Moved(new ActorLogger(Logging.GetLogger(system, "test")), error, "t-0", 7);

        var line = (Warning)await inbox.ReceiveAsync(TimeSpan.FromSeconds(30));
        Assert.Equal("t-0 is at 7", line.Message.ToString());
        Assert.Same(error, line.Cause);
        var own = Assert.IsType<ActorLine>(line.Message);
        Assert.Equal(17, own.EventId.Id);
        Assert.Equal([new("Partition", "t-0"), new("Offset", 7L), new("{OriginalFormat}", "{Partition} is at {Offset}")], own.Values);
    }

    [Fact]
    public void A_level_that_is_off_costs_nothing()
    {
        var logger = new ActorLogger(Logging.GetLogger(system, "test"));
        Assert.False(logger.IsEnabled(LogLevel.Debug));
        Read(logger, "t-0", 0);

        var before = GC.GetAllocatedBytesForCurrentThread();
        for (var offset = 0; offset < 1_000; offset++)
        {
            Read(logger, "t-0", offset);
        }

        Assert.Equal(before, GC.GetAllocatedBytesForCurrentThread());
    }

    [Theory]
    [InlineData(LogLevel.Information, AkkaLevel.InfoLevel)]
    [InlineData(LogLevel.Error, AkkaLevel.ErrorLevel)]
    [InlineData(LogLevel.Critical, AkkaLevel.ErrorLevel)]
    public async Task A_line_keeps_its_level(LogLevel level, AkkaLevel expected)
    {
        using var inbox = Inbox.Create(system);
        system.EventStream.Subscribe(inbox.Receiver, typeof(LogEvent));

        Said(new ActorLogger(Logging.GetLogger(system, "test")), level);

        Assert.Equal(expected, ((LogEvent)await inbox.ReceiveAsync(TimeSpan.FromSeconds(30))).LogLevel());
    }

    [LoggerMessage(17, LogLevel.Warning, "{Partition} is at {Offset}")]
    private static partial void Moved(ILogger logger, Exception exception, string partition, long offset);

    [LoggerMessage(18, LogLevel.Debug, "{Partition} was read at {Offset}")]
    private static partial void Read(ILogger logger, string partition, long offset);

    [LoggerMessage(EventId = 19, Message = "said")]
    private static partial void Said(ILogger logger, LogLevel level);
}
