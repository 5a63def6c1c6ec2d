//! Large request heads are served, or refused with the name of the limit.

use mainstay_tests::grpc::block_on;

use crate::support::Server;

const WHO_AM_I: &str = "/apis/authentication.k8s.io/v1/selfsubjectreviews";

#[test]
fn many_groups_are_served_and_each_limit_is_named() {
    let server = Server::start(&["--cores=1"]);
    let groups = |count| -> String {
        (0..count).map(|number| format!("Impersonate-Group: team-{number}\r\n")).collect()
    };
    for (query_bytes, lines, status, text) in [
        (60_000, groups(3000), 201, "team-2999"),
        (0, groups(5000), 431, "more than 4096 header fields"),
        (0, format!("Cookie: {}\r\n", "a".repeat(300_000)), 431, "larger than 262144 bytes"),
        (70_000, String::new(), 414, "longer than 65534 bytes"),
    ] {
        let mut client = server.api.connect();
        assert_eq!(client.get("/version").status, 200);
        let path = format!("{WHO_AM_I}?{}", "a".repeat(query_bytes));
        let lines = format!("Content-Type: application/json\r\nImpersonate-User: joe\r\n{lines}");
        let response = client.ask("POST", &path, &lines, Some("{}".to_owned()));
        assert_eq!(response.status, status, "{text}");
        assert!(response.text().contains(text), "{}", response.text());
    }
    block_on(async {
        let request = http::Request::get("https://localhost/version");
        let request =
            (0..6000).fold(request, |request, _| request.header("impersonate-group", "a"));
        let mut client = server.api.connect_http2().await.ready().await.unwrap();
        let (response, _) = client.send_request(request.body(()).unwrap(), true).unwrap();
        let response = response.await.unwrap();
        assert_eq!(response.status(), 431);
        let text = response.into_body().data().await.unwrap().unwrap();
        assert_eq!(text, "the request's headers are larger than 262144 bytes\n");
    });
}
