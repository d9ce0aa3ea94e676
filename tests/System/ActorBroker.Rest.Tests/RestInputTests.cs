namespace ActorBroker.Rest.Tests;

[Collection(nameof(RestClusters))]
public sealed class RestInputTests(RestClusters clusters)
{
    private readonly RestClient rest = clusters.Rest;

    [Theory]
    [InlineData("2026-01-05T11:00:00.123456789+01:00")]
    [InlineData("2026-01-05T10:00:00.123999999Z")]
    [InlineData("2026-01-05 11:00:00.123456+01:00")]
    public async Task Timestamps_work_as_Go_Java_and_Python_print_them(string time)
    {
        var path = $"topics/{await clusters.TopicAsync()}";

        await rest.PostAsync(path + "/records", "v", $"Kafka-Timestamp: {time}");

        Assert.Contains("\"timestamp\":1767607200123,", (await rest.GetAsync(path + "/partitions/0/records")).Text);
    }

    [Theory]
    [InlineData("json.v1+json", "\"aGk=\"")]
    [InlineData("json+json", "\"aGk=\"")]
    [InlineData("v2+json", "hi")]
    public async Task The_format_of_a_media_type_applies_in_any_version(string type, string stored)
    {
        var path = $"topics/{await clusters.TopicAsync()}";

        await rest.PostAsync(path, """{"records":[{"value":"aGk="}]}""", $"Content-Type: application/vnd.kafka.{type}");

        Assert.Equal([stored], (await rest.GetAsync(path + "/partitions/0/records")).Values);
    }

    [Fact]
    public async Task An_instance_rejects_invalid_topic_names_and_oversized_metadata()
    {
        var (topic, huge) = (await clusters.TopicAsync(), new string('x', 40_000));
        var instance = (string)(await rest.PostAsync($"consumers/{topic}")).Json["base_uri"]!;
        var commit = $$"""{"offsets":[{"topic":"{{topic}}","partition":0,"offset":0,"metadata":"{{huge}}"}]}""";

        (await rest.PostAsync(instance + "/subscription", """{"topics":["a b"]}""")).AssertError(422, "topic name");
        (await rest.PostAsync(instance + "/assignments", $$"""{"partitions":[{"topic":"{{huge}}","partition":0}]}""")).AssertError(422);
        (await rest.PostAsync(instance + "/offsets", commit)).AssertError(422, "offset.metadata.max.bytes");
    }

    [Fact]
    public async Task An_error_is_readable_in_a_terminal() =>
        (await rest.GetAsync("topics/carts/tail?a%2Bb=1")).AssertError(400, "'a+b'");

    [Theory]
    [InlineData("/rest")]
    [InlineData("/rest/")]
    public async Task The_root_responds_to_connection_checks(string path) =>
        Assert.Equal(new RestReply(200, "{}"), await rest.GetAsync(path));
}
