using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace ActorBroker.Client.Hosting.Tests;

/// <summary>Binding and validation, which need no broker.</summary>
public sealed class HostedOptionsTests
{
    [Fact]
    public void Every_option_is_bound()
    {
        var options = new HostedConsumerOptions();

        ConsumerOptionsBinder.Bind(Section("GroupId=g;Topics=a, b;Properties:client.id=c;MaxConcurrency=2;Ordering=none;MaxBatchSize=3;"
            + "MaxBatchWait=00:00:04;MaxBufferedRecords=5;MaxBufferedBytes=6;DeadLetterTopic=d;DrainTimeout=00:00:07;StallTimeout=00:00:08;"
            + "Retry:MaxAttempts=9;Retry:InitialBackoff=00:00:10;Retry:MaxBackoff=00:00:11;"
            + "Retry:Topics:0:Name=r;Retry:Topics:0:Delay=00:00:12"), options);

        var retry = options.Retry;
        Assert.Equal("g a+b c 2 None 3 4 5 6 d 7 8 9 10 11 r 12", string.Join(' ',
            options.GroupId, string.Join('+', options.Topics), options.Properties["client.id"], options.MaxConcurrency, options.Ordering,
            options.MaxBatchSize, options.MaxBatchWait!.Value.Seconds, options.MaxBufferedRecords, options.MaxBufferedBytes,
            options.DeadLetterTopic, options.DrainTimeout.Seconds, options.StallTimeout.Seconds, retry.MaxAttempts,
            retry.InitialBackoff.Seconds, retry.MaxBackoff.Seconds, retry.Topics[0].Name, retry.Topics[0].Delay.Seconds));
    }

    [Theory]
    [InlineData("Topics=t", "GroupId is required")]
    [InlineData("GroupId=g", "at least one topic")]
    [InlineData("GroupId=g;Topics=t;MaxConcurency=2", "did you mean MaxConcurrency")]
    [InlineData("GroupId=g;Topics=t;client.id=c", "belong in Properties")]
    [InlineData("GroupId=g;Topics=t;MaxConcurrency=many", "whole number")]
    [InlineData("GroupId=g;Topics=t;MaxConcurrency=0", "at least 1")]
    [InlineData("GroupId=g;Topics=t;DrainTimeout=30", "must be a duration")]
    [InlineData("GroupId=g;Topics=t;Retry=3", "must be a section")]
    [InlineData("GroupId=g;Topics=t;MaxBatchSize=10", "require a batch handler")]
    [InlineData("GroupId=g;Topics=t;DeadLetterTopic=t", "would return to 't'")]
    [InlineData("GroupId=g;Topics=^t.*;DeadLetterTopic=t-dead", "would return to 't-dead'")]
    [InlineData("GroupId=g;Topics=t;DeadLetterTopic=a b", "not a valid topic name")]
    [InlineData("GroupId=g;Topics=t;Retry:Topics:0:Name=r", "needs a Name and a Delay")]
    [InlineData("GroupId=g;Topics=t;Retry:Topics:0:Name=r;Retry:Topics:0:Delay=00:01:00", "requires a DeadLetterTopic")]
    [InlineData("GroupId=g;Topics=t;Ordering=Key", "has no order", true)]
    [InlineData("GroupId=g;Topics=t;Retry:MaxAttempts=3", "require a DeadLetterTopic", true)]
    public async Task Invalid_options_fail_the_start(string settings, string expected, bool isShare = false)
    {
        var section = Section(settings);

        var error = await StartAsync(services =>
            (isShare ? services.AddActorBrokerShareConsumer(section) : services.AddActorBrokerConsumer(section))
                .Handle(RecordDeserializers.Bytes, static (_, _, _) => Task.CompletedTask));

        Assert.Contains(expected, error.Message);
    }

    [Fact]
    public async Task A_consumer_needs_a_handler()
    {
        var error = await StartAsync(static services => services.AddActorBrokerConsumer(Section("GroupId=g;Topics=t")));

        Assert.Contains("there is no handler", error.Message);
    }

    private static async Task<OptionsValidationException> StartAsync(Action<IServiceCollection> register)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        register(builder.Services.AddLogging().AddActorBrokerClient(new Dictionary<string, string>()));
        using var host = builder.Build();
        return await Assert.ThrowsAsync<OptionsValidationException>(() => host.StartAsync());
    }

    private static IConfiguration Section(string settings) => new ConfigurationBuilder()
        .AddInMemoryCollection(settings.Split(';').Select(static setting => setting.Split('='))
            .Select(static parts => KeyValuePair.Create(parts[0], (string?)parts[1])))
        .Build();
}
