"""Requests that change a stream honour If-Match."""
import concurrent.futures

import pytest
import requests

from cluster import TYPE, append, create, text_of


@pytest.fixture
def url(node):
    assert create(node, "s", data="a") == 201
    return node.stream("s")


def post(url, text, tag, **headers):
    return requests.post(url, data=text, headers=TYPE | {"If-Match": tag} | headers, timeout=60)


def etag(url, method="HEAD", **options):
    return requests.request(method, url, timeout=60, **options).headers["ETag"]


def test_each_form_of_a_current_tag_matches_once(node, url):
    def tail():
        return requests.head(url, timeout=60).headers["Stream-Next-Offset"]
    forms = [lambda: etag(url), lambda: etag(url, "GET", headers={"Accept-Encoding": "identity"}),
             lambda: etag(url, "GET", params={"offset": tail()}), lambda: f'"other" , {etag(url)}', lambda: f'"{tail()}"']
    for form in forms:
        tag = form()
        assert post(url, "b", tag).status_code == 204, tag
        stale = post(url, "stale", tag)
        assert (stale.status_code, stale.headers["Stream-Next-Offset"]) == (412, tail()), tag
    assert post(url, "c", "*").status_code == 204
    for tag in ("W/" + etag(url), etag(url, "GET", params={"offset": "-1", "max_bytes": 1}), "", '":"', "nonsense"):
        assert post(url, "wrong", tag).status_code == 412, tag
    assert text_of(node, "s") == "abbbbbc"


def test_one_of_many_concurrent_appends_wins(node, url):
    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        for _ in range(10):
            statuses = pool.map(lambda tag: post(url, "b", tag).status_code, [etag(url)] * 8)
            assert sorted(statuses) == [204] + [412] * 7
    assert text_of(node, "s") == "a" + "b" * 10


def test_a_producers_retry_is_a_duplicate(node, url):
    tag, producer = etag(url), {"Producer-Id": "p", "Producer-Epoch": "0", "Producer-Seq": "0"}
    assert [post(url, "b", tag, **producer).status_code for _ in range(2)] == [200, 204]
    assert text_of(node, "s") == "ab"


def test_a_stale_tag_does_not_close_trim_or_delete_or_match_a_new_stream(node, url):
    stale = etag(url)
    assert append(node, "s", "b") == 204
    trim = f"{url}?trim_before=0000000000000001_1000000000000000"
    assert post(url, "", stale, **{"Stream-Closed": "true"}).status_code == 412
    assert post(trim, "", stale).status_code == 412
    assert requests.delete(url, headers={"If-Match": stale}, timeout=60).status_code == 412
    assert text_of(node, "s") == "ab"
    assert post(trim, "", etag(url)).status_code == 204
    assert requests.delete(url, headers={"If-Match": etag(url)}, timeout=60).status_code == 204
    assert post(url, "b", stale).status_code == 404
    assert create(node, "s", data="a") == 201
    assert post(url, "b", stale).status_code == 412
