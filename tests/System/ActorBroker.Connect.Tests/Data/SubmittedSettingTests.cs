using ActorBroker.Connect.Tests.Herding;

namespace ActorBroker.Connect.Tests;

[Collection(nameof(SecuredWorker))]
public sealed class SubmittedSettingTests(SecuredWorker worker)
{
    private string[] Sink => ["name=submitted", "connector.class=FileStreamSink", "topics=t", $"file={worker.PathOf("submitted")}"];

    [Theory]
    [InlineData("Key", "whitelist", "include")]
    [InlineData("Value", "blacklist", "exclude")]
    public async Task An_obsolete_field_list_is_rejected_with_its_replacement(string part, string obsolete, string current)
    {
        string[] chain = [.. Sink, "transforms=r", $"transforms.r.type=org.apache.kafka.connect.transforms.ReplaceField${part}"];
        var advice = $"transforms.r.{obsolete} is obsolete. Rename it to {current}";

        (await worker.As("admin").PutAsync("submitted", [.. chain, $"transforms.r.{obsolete}=ssn"])).Expect(400, advice);
        (await ValidateAsync(WorkerApi.Settings([.. chain, $"transforms.r.{obsolete}=ssn"]))).Expect(200, advice);
        (await ValidateAsync(WorkerApi.Settings([.. chain, $"transforms.r.{current}=ssn"]))).Expect(200, "\"error_count\":0");
    }

    [Fact]
    public async Task Comments_are_accepted() =>
        (await ValidateAsync("""{"_comment":"a","_comment":"b",""" + WorkerApi.Settings(Sink)[1..])).Expect(200, "\"error_count\":0");

    private Task<WorkerReply> ValidateAsync(string body) =>
        worker.As("admin").SendAsync("PUT", "/connector-plugins/FileStreamSink/config/validate", body);
}
